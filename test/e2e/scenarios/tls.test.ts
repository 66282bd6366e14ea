// Follows docs/operate/kubernetes-security.md on a running cluster. An application moves by
// starting a pod with the new settings before it stops the old one, so there is always load.

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { until } from '../../harness/until.ts';
import {
  allPods,
  changeCluster,
  conditionOf,
  createDatabase,
  mkv,
  NAME,
  NAMESPACE,
  readCluster,
  untilWhole,
} from '../database.ts';
import { exists, kubectl, readSecret } from '../kubernetes.ts';
import { finishLoad, seconds, startLoad, withEvidence } from '../load.ts';
import type { LoadPod } from '../load-pod.ts';
import { getFrom } from '../port-forward.ts';
import { incarnationsOf, rollOut } from '../rollout.ts';
import { checkRejections, followGuide, readTrust, runChartTest } from '../tls-checks.ts';

const NETWORK_POLICY = `/apis/networking.k8s.io/v1/namespaces/${NAMESPACE}/networkpolicies/${NAME}-nodes`;
const WAIT_MS = 300_000;
const REFRESH_MS = 3_000;

test('TLS is turned on, rotated and turned off', async (context) => {
  await withEvidence(context, async () => {
    let acknowledged = 0;
    const finish = async (load: LoadPod): Promise<void> => {
      acknowledged += await finishLoad(load, { context, noFailuresAt: ['http', 'library'] });
    };
    // Every pod restarts four times. The final count also needs a cluster without earlier keys.
    await createDatabase({ prophetPods: 1, dataPods: 3, tls: { mode: 'Disabled' } });
    const before = await startLoad('http');
    await changeTls(context, { mode: 'Prefer', trustOverlap: '10s' });

    const secure = await startLoad('https', { name: 'load-https' });
    await finish(before);
    await changeTls(context, { mode: 'Require', networkPolicy: { clients: [] } });

    // The network of the local cluster does not enforce the policy.
    assert.ok(await exists(NETWORK_POLICY));
    await timed(context, 'access checks and renewal', async () => {
      await Promise.all([followGuide().then(checkRejections), runChartTest(), renewCertificate()]);
    });
    await timed(context, 'new authority', replaceAuthority);

    await changeTls(context, { mode: 'Prefer' });
    const after = await startLoad('http');
    await finish(secure);
    await changeTls(context, { mode: 'Disabled' });
    assert.ok(!(await exists(NETWORK_POLICY)));
    await finish(after);
    const keys = await mkv('scan', 'marker/', '--keys-only', '--limit=0');
    assert.equal(keys.match(/^marker\//gm)?.length, acknowledged);
  });
});

/** Patches `spec.tls`, and waits for the rolling restart. */
async function changeTls(
  context: TestContext,
  tls: { readonly mode: string; readonly [field: string]: unknown },
): Promise<void> {
  const { mode } = tls;
  context.diagnostic(`${mode}: ${await rollOut(() => changeCluster({ tls }))}`);
  await untilWhole(WAIT_MS);
  const cluster = await readCluster();
  assert.equal(cluster.status?.tls?.mode ?? 'Disabled', mode);
  assert.equal(conditionOf(cluster, 'Protected')?.status, mode === 'Require' ? 'True' : 'False');
}

async function renewCertificate(): Promise<void> {
  const old = await issuedFingerprint();
  await withoutRestart({ certificateDuration: '1000h' }, async () => {
    const issued = await issuedFingerprint();
    return issued === old ? 'a new certificate' : await findPodWithout(issued);
  });
}

async function replaceAuthority(): Promise<void> {
  const oldTrust = await readTrust();
  const old = new X509Certificate(oldTrust).fingerprint256;
  await withoutRestart({ authorityGeneration: 2 }, async () => {
    const { rotation, authorities = [] } = (await readCluster()).status?.tls ?? {};
    const isOldTrusted = authorities.some(({ fingerprint }) => fingerprint === old);
    return rotation ?? (isOldTrusted ? 'the start of the rotation' : '');
  });
  assert.ok(!(await readTrust()).includes(oldTrust.trim()));
  assert.equal(await findPodWithout(await issuedFingerprint()), '');
  await assert.rejects(getFrom(`${NAME}-data-0`, { path: '/livez', ca: oldTrust }), /certificate/);
}

/** Patches `spec.tls`, waits until `problem` returns '', and asserts that no pod has restarted. */
async function withoutRestart(tls: object, problem: () => Promise<string>): Promise<void> {
  const before = incarnationsOf(await allPods());
  await changeCluster({ tls });
  await until({ what: JSON.stringify(tls), withinMs: WAIT_MS, pollMs: REFRESH_MS }, async () => {
    // The kubelet updates mounted files about once a minute, and whenever their pod changes.
    const annotation = `matrixkv.io/e2e-refresh=${Date.now()}`;
    await kubectl('annotate', 'pods', '--all', '--overwrite', '-n', NAMESPACE, annotation);
    return await problem();
  });
  assert.deepEqual(incarnationsOf(await allPods()), before);
}

async function issuedFingerprint(): Promise<string> {
  const files = await readSecret(`${NAME}-node`, NAMESPACE);
  return new X509Certificate(files['tls.crt'] ?? '').fingerprint256;
}

/** Returns a pod that presents another certificate, or ''. */
async function findPodWithout(fingerprint: string): Promise<string> {
  const ca = await readTrust();
  for (const { metadata } of await allPods()) {
    const response = await getFrom(metadata.name, { path: '/livez', ca });
    if (response.fingerprint !== fingerprint) return metadata.name;
  }
  return '';
}

async function timed(context: TestContext, what: string, act: () => Promise<void>): Promise<void> {
  const start = performance.now();
  await act();
  context.diagnostic(`${what}: ${seconds(performance.now() - start)}`);
}
