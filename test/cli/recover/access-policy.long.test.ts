// What a recovery from a lost quorum does to the access policy.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_POLICY, type Policy } from '../../../src/lib/auth/policy.ts';
import { SAMPLE_CHANGES, SAMPLE_POLICY } from '../../../src/lib/auth/testing/sample-policy.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { SUPPORTED_CLUSTER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { identKey } from '../../../src/node/core/storage/keys.ts';
import { MemoryEngine } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { encodeIdent, readIdent } from '../../../src/node/integrity/disk-identity/ident.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { applyPlan } from '../../../src/recover/apply.ts';
import { collectReport } from '../../../src/recover/collect.ts';
import { describePlan } from '../../../src/recover/describe-plan.ts';
import { makePlan } from '../../../src/recover/plan.ts';
import { PolicyCluster } from '../../node/cluster/policy-cluster.ts';

const NOW = Date.UTC(2026, 11, 1);
const NAMES = ['n1', 'n2', 'n3', 'n4'];

/** Recovers from one node, which stopped before the user `app` was deleted. */
async function recoverFrom(name: string): Promise<{ text: string; policy: Policy }> {
  let config: Partial<NodeConfig> = {};
  const cluster = await PolicyCluster.start({ configOf: () => config });
  const { nodes } = cluster;
  for (const change of SAMPLE_CHANGES) await cluster.change('n2', change);
  await nodes.run(2000);
  const { node, state } = nodes.member(name);
  await nodes.settle(node.stop());
  await cluster.change('n2', { type: 'delete-user', name: 'app' });
  for (const other of NAMES) if (other !== name) nodes.kill(other);

  const engine = new MemoryEngine({ state });
  const report = await collectReport(engine);
  const known =
    report.prophet?.stores.map(({ id }) => id) ??
    report.replicas.flatMap(({ meta }) => meta.replicas.map(({ storeId }) => storeId));
  const lost = known.filter((id) => id !== report.storeId).map(String);
  const plan = makePlan([report], { lost, acceptsEmpty: true, now: NOW });
  await applyPlan(engine, { plan, now: NOW });
  config = {
    clusterId: plan.decision.clusterId,
    roles: { isProphet: true, isData: true },
    prophetMembers: [{ name, address: name }],
  };
  await nodes.killAndRestart(name, state);
  await nodes.untilReady();
  const policy = await cluster.read(name);
  await nodes.run(2000);
  const user = { name: 'new', roles: [] };
  const { revision } = await cluster.change(name, { type: 'grant-roles', user });
  assert.equal(revision, policy.revision + 1);
  return { text: describePlan(plan), policy };
}

test('a recovery restores the policy of the surviving member, and warns of lost revocations', async () => {
  const { text, policy } = await recoverFrom('n1');
  const { cutoffs, ...items } = policy;
  assert.deepEqual([items, cutoffs?.length], [SAMPLE_POLICY, 1]);
  assert.match(text, /^Access policy: revision 15; .* REVOKED ACCESS MAY BE VALID AGAIN$/m);
});

test('a recovery without a Prophet member starts with an empty policy', async () => {
  const { text, policy } = await recoverFrom('n4');
  assert.deepEqual(policy, EMPTY_POLICY);
  assert.match(text, /^Access policy: none survived/m);
});

test('a report is not collected from the directory of a newer cluster version', async () => {
  const { nodes } = await PolicyCluster.start();
  const { node, state } = nodes.member('n1');
  await nodes.settle(node.stop());
  const engine = new MemoryEngine({ state });
  const facts = { clusterVersion: SUPPORTED_CLUSTER_VERSION + 1, membership: undefined };
  const value = encodeIdent({ ...must(readIdent(engine), 'The node has an identity'), facts });
  await engine.write([{ type: 'put', key: identKey(), value }]);
  await assert.rejects(collectReport(engine), { code: 'UNSUPPORTED' });
});
