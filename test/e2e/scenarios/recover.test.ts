// Two of Prophet's three members lose their volumes. The operator cannot repair that; the script
// of docs/operate/kubernetes.md stops the cluster and restarts it from the remaining member.
// `mkv verify` stays with the old cluster ID, so only the markers continue after the restart.

import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { run } from '../command.ts';
import {
  allPods,
  conditionOf,
  deleteWithVolume,
  NAME,
  NAMESPACE,
  PROPHET_PODS,
  readCluster,
  untilTrue,
} from '../database.ts';
import type { Pod } from '../kubernetes.ts';
import { seconds, underLoad } from '../load.ts';
import { memberName, readReport, untilVoters } from '../prophet.ts';

const SCRIPT = fileURLToPath(new URL('../../../deploy/recover.sh', import.meta.url));
const LOST = [memberName(1), memberName(2)];
const NOTICE_MS = 180_000;

test('a majority of Prophet loses its volumes', async (context) => {
  await underLoad({ context }, async ({ tell }) => {
    const { clusterId } = await readReport();
    const old = new Set((await allPods()).map(({ metadata }) => metadata.uid));
    await deleteWithVolume(...LOST);
    const noticeMs = await untilTrue('the status reports the lost quorum', {
      withinMs: NOTICE_MS,
      problem: async () => {
        const { reason = 'a condition' } = conditionOf(await readCluster(), 'Ready') ?? {};
        return reason === 'ProphetQuorumLost' ? '' : reason;
      },
    });
    tell(`reported after ${seconds(noticeMs)}`);
    await untilTrue('the lost members have started on empty volumes', {
      withinMs: NOTICE_MS,
      problem: async () => {
        const started = (await allPods()).filter(
          (pod) => !old.has(pod.metadata.uid) && hasStarted(pod),
        );
        return started.length === LOST.length ? '' : `${started.length} have`;
      },
    });
    // The script writes its plan to the working directory.
    await using folder = await mkdtempDisposable(join(tmpdir(), 'matrixkv-recover-'));
    const start = performance.now();
    await run([SCRIPT, NAME, '--namespace', NAMESPACE, '--yes'], { directory: folder.path });
    tell(`the script took ${seconds(performance.now() - start)}`);
    tell(`three voters ${seconds(await untilVoters(PROPHET_PODS))} later`);
    const recovered = (await readReport()).clusterId;
    assert.match(recovered, /-recovered-\d+$/);
    assert.notEqual(recovered, clusterId);
  });
});

function hasStarted({ status }: Pod): boolean {
  return status.containerStatuses?.[0]?.containerID !== undefined;
}
