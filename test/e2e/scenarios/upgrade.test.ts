// A change of the spec reaches all pods, and no client notices.

import { test } from 'node:test';
import { changeOption } from '../database.ts';
import { underLoad } from '../load.ts';
import { rollOut } from '../rollout.ts';

test('an option is changed', async (context) => {
  await underLoad({ context, noFailuresAt: ['http', 'library'] }, async ({ tell }) => {
    tell(await rollOut(() => changeOption('prophet', 'data')));
  });
});
