// An installation of the last release, whose cluster is open, is upgraded: first the operator,
// which must not restart a pod, then the nodes, once the spec states a TLS mode.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { installChart } from '../chart.ts';
import {
  allPods,
  changeCluster,
  conditionOf,
  DATA_PODS,
  NAMESPACE,
  PROPHET_PODS,
  readCluster,
  untilTrue,
  untilWhole,
} from '../database.ts';
import { isReady, kubectl } from '../kubernetes.ts';
import { underLoad } from '../load.ts';
import {
  installRelease,
  LAST_RELEASE,
  needsHistory,
  upgradeOperator,
} from '../previous-release.ts';
import { memberName, readReport } from '../prophet.ts';
import { incarnationsOf, readRevisions, rollOut } from '../rollout.ts';
import { needsMachines, readSession } from '../session.ts';

const MIGRATE_MS = 120_000;
/** As in production.yaml. Both operators must merge it into the same pod template. */
const topologySpreadConstraints = [
  { maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'ScheduleAnyway' },
];

test('operator and nodes are upgraded from the last release', {
  ...needsMachines(),
  ...(await needsHistory()),
}, async (context) => {
  const { image } = readSession();
  // The scenarios that follow need the current operator, even after a failure.
  context.after(() => installChart(image));
  const template = { spec: { topologySpreadConstraints } };
  const setUp = () => installRelease({ template, whenDeleted: 'Delete' });
  // Applications keep their old client library during an upgrade.
  const load = { context, setUp, image: LAST_RELEASE };
  await underLoad({ ...load, noFailuresAt: ['http', 'library'] }, async ({ tell }) => {
    const [pods, revisions] = [incarnationsOf(await allPods()), await readRevisions()];
    await upgradeOperator(image);
    // This changes no pod, and the cluster is whole only once the new operator has reconciled it.
    await changeCluster({ persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain' } });
    await untilWhole(MIGRATE_MS);
    assert.equal(conditionOf(await readCluster(), 'Protected')?.reason, 'TLSModeMissing');

    const { repository, version } = image;
    await changeCluster({ version, image: { repository } });
    await untilHeld();
    assert.deepEqual(incarnationsOf(await allPods()), pods);
    const { leader } = (await readReport()).prophet;
    await kubectl('delete', 'pod', '-n', NAMESPACE, memberName(leader === memberName(0) ? 1 : 0));
    await untilHeld();
    assert.deepEqual(await readRevisions(), revisions, 'The pod templates changed');

    tell(await rollOut(() => changeCluster({ tls: { mode: 'Disabled' } })));
  });
});

/** Waits until the cluster is healthy, and only its version differs from the spec. */
async function untilHeld(): Promise<void> {
  await untilTrue('the version waits for a TLS mode', {
    withinMs: MIGRATE_MS,
    problem: async () => {
      const ready = (await allPods()).filter(isReady).length;
      if (ready !== PROPHET_PODS + DATA_PODS) return `${ready} pods are ready`;
      const { reason = 'a condition' } = conditionOf(await readCluster(), 'Ready') ?? {};
      return reason === 'TLSModeMissing' ? '' : reason;
    },
  });
}
