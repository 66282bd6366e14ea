// An installation of the first release is upgraded: first the operator, which must migrate the
// cluster without restarting a pod, then the nodes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SUPPORTED_CLUSTER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { installChart } from '../chart.ts';
import {
  allClaims,
  allPods,
  changeCluster,
  DATA_PODS,
  PROPHET_PODS,
  readCluster,
  untilTrue,
  untilWhole,
} from '../database.ts';
import { seconds, underLoad } from '../load.ts';
import { FIRST_RELEASE, installRelease, needsHistory } from '../previous-release.ts';
import { readReport } from '../prophet.ts';
import { incarnationsOf, readRevisions, readSets, rollOut } from '../rollout.ts';
import { needsMachines, readSession } from '../session.ts';

const MIGRATE_MS = 120_000;

// It deletes the CRD, so it runs only in a Kubernetes cluster that the tests created.
test('operator and nodes are upgraded from the first release', {
  ...needsMachines(),
  ...(await needsHistory(FIRST_RELEASE)),
}, async (context) => {
  const { image } = readSession();
  // The scenarios that follow need the current operator, even after a failure.
  context.after(() => installChart(image));
  // Applications keep their old client library during an upgrade.
  const load = { context, setUp: installPreviousRelease, image: FIRST_RELEASE.image };
  await underLoad({ ...load, noFailuresAt: ['http', 'library'] }, async ({ tell }) => {
    assert.equal((await readReport()).clusterVersion, undefined);
    const [pods, revisions] = [incarnationsOf(await allPods()), await readRevisions()];
    const start = performance.now();
    await installChart(image);
    await untilMigrated();
    tell(`operator upgraded and PVCs migrated after ${seconds(performance.now() - start)}`);
    await untilWhole(MIGRATE_MS);
    assert.deepEqual(await readRevisions(), revisions, 'The pod templates changed');
    assert.deepEqual(incarnationsOf(await allPods()), pods);

    const { repository, version } = image;
    const spec = { version, image: { repository }, tls: { mode: 'Disabled' } };
    tell(await rollOut(() => changeCluster(spec)));
    const tookMs = await untilTrue(`the cluster version is ${SUPPORTED_CLUSTER_VERSION}`, {
      withinMs: MIGRATE_MS,
      problem: async () => {
        const report = await readReport();
        return report.clusterVersion === SUPPORTED_CLUSTER_VERSION ? '' : JSON.stringify(report);
      },
    });
    tell(`cluster version ${SUPPORTED_CLUSTER_VERSION} ${seconds(tookMs)} later`);
  });
});

async function installPreviousRelease(): Promise<void> {
  await installRelease(FIRST_RELEASE, { whenDeleted: 'Delete' });
  await untilTrue('the StatefulSets own the PVCs', {
    withinMs: MIGRATE_MS,
    problem: () => claimsNotOwnedBy('StatefulSet'),
  });
}

async function untilMigrated(): Promise<void> {
  await untilTrue('the StatefulSets retain the PVCs, and the cluster owns them', {
    withinMs: MIGRATE_MS,
    problem: async () => {
      for (const { metadata, spec, status } of await readSets()) {
        const policy = spec.persistentVolumeClaimRetentionPolicy;
        if (Object.values(policy).includes('Delete')) return JSON.stringify(policy);
        if (status.observedGeneration !== metadata.generation) return 'the status of a StatefulSet';
      }
      const { volumesDeletedWithCluster } = (await readCluster()).status ?? {};
      if (volumesDeletedWithCluster !== true) return 'status.volumesDeletedWithCluster';
      return await claimsNotOwnedBy('MatrixKVCluster');
    },
  });
}

/** Names the PVCs whose only owner is not of this kind. */
async function claimsNotOwnedBy(kind: string): Promise<string> {
  const claims = await allClaims();
  if (claims.length !== PROPHET_PODS + DATA_PODS) return `${claims.length} PVCs exist`;
  return claims
    .filter(({ metadata }) => metadata.ownerReferences?.map((owner) => owner.kind).join() !== kind)
    .map(({ metadata }) => `${metadata.name}: ${JSON.stringify(metadata.ownerReferences)}`)
    .join(', ');
}
