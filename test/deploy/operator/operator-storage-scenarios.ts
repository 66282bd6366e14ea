// Scenarios of operator.long.test.ts about corrected storage and pod templates.

import assert from 'node:assert/strict';
import { KINDS } from '../../../src/operator/kube/kube-client.ts';
import type { StatefulSet, VolumeClaim } from '../../../src/operator/kube/objects.ts';
import type { Scenario } from './operator-harness.ts';

const { pod: POD, volumeClaim: PVC, statefulSet: SET } = KINDS;

async function dataClaims(s: Scenario): Promise<readonly string[]> {
  const claims: readonly VolumeClaim[] = await s.list(PVC);
  return claims
    .filter(({ metadata }) => /-data-\d$/.test(metadata.name) && !metadata.deletionTimestamp)
    .map(({ spec }) => `${spec?.resources?.requests?.storage} ${spec?.storageClassName}`);
}

/** No volume is ever bound on this control plane. */
export async function correctStorage(s: Scenario): Promise<void> {
  const untilClaims = (text: string) => s.untilEqual(() => dataClaims(s), new Array(4).fill(text));
  await s.runCluster({ data: { replicas: 4, storage: { size: '1Ti', storageClassName: 'fats' } } });
  const pods = await s.uids(POD);
  const prophetPods = async () => (await s.uids(POD)).slice(-3);
  const sets = await s.uids(SET);
  const storage = { size: '1Gi', storageClassName: 'fast' };
  await s.changeSpec({ data: { storage, template: { spec: { nodeSelektor: {} } } } });
  await s.untilEqual(async () => /nodeSelektor/.test(await s.untilReason('Applying')), true);
  assert.deepEqual(await s.uids(SET), sets, 'No StatefulSet gives way to an invalid one');
  await s.changeSpec({ data: { template: null } });
  await untilClaims('1Gi fast');
  await s.untilReason('AllHealthy');
  assert.deepEqual(await prophetPods(), pods.slice(-3));

  await s.deleteCluster();
  await s.untilEqual(() => s.names(POD), []);
  await s.createCluster();
  await untilClaims('1Gi undefined');
}

export async function protectClaimsFromPruning(s: Scenario): Promise<void> {
  const options = 'argocd.argoproj.io/sync-options';
  const read = async () => (await s.get(PVC, 'data-demo-data-0')).metadata.annotations?.[options];
  await s.runCluster();
  assert.equal(await read(), 'Prune=false,Delete=false');
  await s.changeSpec({ paused: true });
  await s.patch(PVC, 'data-demo-data-0', {
    metadata: { annotations: { [options]: 'Force=true' } },
  });
  await s.untilEqual(read, 'Force=true,Prune=false,Delete=false');
}

export async function recreateStatefulSet(s: Scenario): Promise<void> {
  await s.runCluster();
  const status = { phase: 'Bound', capacity: { storage: '2Gi' } };
  for (const name of await s.names(PVC)) await s.patch(PVC, `${name}/status`, { status });
  const pods = await s.uids(POD);
  await s.changeSpec({ data: { storage: { size: '2Gi' } } });
  await s.untilEqual(async () => {
    const { spec, status } = await s.get<StatefulSet>(SET, 'demo-data');
    return [spec?.volumeClaimTemplates?.[0]?.spec?.resources?.requests?.storage, status?.replicas];
  }, ['2Gi', 4]);
  await s.untilReason('AllHealthy');
  assert.deepEqual(await s.uids(POD), pods);
  const { annotations } = (await s.get(POD, 'demo-data-0')).metadata;
  assert.equal(annotations?.['argocd.argoproj.io/sync-options'], 'Prune=false,Delete=false');
}

export async function rejectHarmfulTemplate(s: Scenario): Promise<void> {
  const read = async () => (await s.get<StatefulSet>(SET, 'demo-data')).spec?.template;
  await s.runCluster();
  const before = await read();
  const containers = [{ name: 'node', volumeMounts: [{ name: 'scratch', mountPath: '/data' }] }];
  await s.changeSpec({ data: { template: { spec: { containers } } } });
  assert.match(await s.untilReason('InvalidSpec'), /data directory \/data\/matrixkv without/);
  assert.deepEqual(await read(), before);
}
