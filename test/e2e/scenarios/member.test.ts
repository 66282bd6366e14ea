// A Prophet member that lost its volume has forgotten its votes. The operator replaces it with a
// new member of the same name while the cluster serves.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { allPods, deleteWithVolume, PROPHET_PODS, untilWhole } from '../database.ts';
import { seconds, underLoad } from '../load.ts';
import { readMember, readReport, untilVoters } from '../prophet.ts';
import { incarnationsOf } from '../rollout.ts';

const WHOLE_MS = 120_000;

test("the pod and the PVC of Prophet's leader are deleted", async (context) => {
  await underLoad({ context, noFailuresAt: ['library'] }, async ({ tell }) => {
    const { clusterId, prophet } = await readReport();
    const lost = await readMember(prophet.leader);
    const others = async () =>
      incarnationsOf((await allPods()).filter(({ metadata }) => metadata.name !== lost.name));
    const before = await others();
    await deleteWithVolume(lost.name);
    const tookMs = await untilVoters(PROPHET_PODS, { without: lost });
    tell(`${lost.name} votes again after ${seconds(tookMs)}`);
    await untilWhole(WHOLE_MS);
    assert.deepEqual(await others(), before);
    assert.equal((await readReport()).clusterId, clusterId);
  });
});
