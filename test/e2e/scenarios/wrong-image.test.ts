// A typo in the version must not take the cluster down, and must be easy to diagnose.

import { test } from 'node:test';
import { changeCluster, conditionOf, readCluster, untilTrue } from '../database.ts';
import { seconds, underLoad } from '../load.ts';
import { readSession } from '../session.ts';

const WRONG = '0.0.404';
const TELL_MS = 120_000;

test('a nonexistent version is reported in the status', async (context) => {
  await underLoad({ context }, async ({ tell }) => {
    await changeCluster({ version: WRONG });
    const tookMs = await untilTrue('the status reports the cause', {
      withinMs: TELL_MS,
      problem: async () => {
        const ready = conditionOf(await readCluster(), 'Ready');
        const isTold = ready?.status === 'False' && ready.message?.includes(WRONG) === true;
        return isTold ? '' : `Ready is ${JSON.stringify(ready)}`;
      },
    });
    tell(`reported after ${seconds(tookMs)}`);
    await changeCluster({ version: readSession().image.version });
  });
});
