// Prophet grows and shrinks while the cluster serves. The cluster is founded with one member,
// because that founder could start a second cluster alone after it has lost its volume.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause } from '../../harness/until.ts';
import {
  allClaims,
  allPods,
  changeCluster,
  createDatabase,
  dataPods,
  deleteWithVolume,
  untilTrue,
  untilWhole,
} from '../database.ts';
import { seconds, underLoad } from '../load.ts';
import { memberName, readMember, readReport, readReportOf, untilVoters } from '../prophet.ts';
import { incarnationsOf } from '../rollout.ts';

const FOUNDER = memberName(0);
const SETTLE_MS = 120_000;
const POLL_MS = 250;

test('Prophet goes from one member to three, loses its founder, and returns to one', async (context) => {
  const setUp = () => createDatabase({ prophetPods: 1 });
  await underLoad({ context, setUp, noFailuresAt: ['library'] }, async ({ tell }) => {
    const before = incarnationsOf(await dataPods());
    tell(`three voters after ${seconds(await scaleTo(3))}`);
    tell(`the founder votes again after ${seconds(await replaceFounder())}`);
    tell(`one voter after ${seconds(await scaleTo(1))}`);
    const tookMs = await untilTrue('the pods and PVCs of removed members are deleted', {
      withinMs: SETTLE_MS,
      problem: async () =>
        [...(await allPods()), ...(await allClaims())]
          .map(({ metadata }) => metadata.name)
          .filter((name) => /-prophet-[1-9]$/.test(name))
          .join(', '),
    });
    tell(`the other pods and PVCs are gone ${seconds(tookMs)} later`);
    assert.deepEqual(incarnationsOf(await dataPods()), before);
  });
});

async function scaleTo(replicas: number): Promise<number> {
  await changeCluster({ prophet: { replicas } });
  return (await untilVoters(replicas)) + (await untilWhole(SETTLE_MS));
}

async function replaceFounder(): Promise<number> {
  const founder = await readMember(FOUNDER);
  await deleteWithVolume(FOUNDER);
  const done = new AbortController();
  const [tookMs] = await Promise.all([
    untilVoters(3, { without: founder }).finally(() => done.abort()),
    assertNeverAlone(done.signal),
  ]);
  await untilWhole(SETTLE_MS);
  const ids = async (report: ReturnType<typeof readReport>) =>
    (await report).prophet.members.map(({ id }) => id).toSorted();
  assert.deepEqual(await ids(readReportOf(FOUNDER)), await ids(readReport()));
  return tookMs;
}

/** A founder that leads without the other members has started a second cluster. */
async function assertNeverAlone(done: AbortSignal): Promise<void> {
  while (!done.aborted) {
    // It does not respond while it restarts.
    const { prophet } = (await readReportOf(FOUNDER).catch(() => undefined)) ?? {};
    const isAlone = prophet?.leader === FOUNDER && prophet.members.length === 1;
    assert.ok(!isAlone, `${FOUNDER} founded a second cluster`);
    await pause(POLL_MS);
  }
}
