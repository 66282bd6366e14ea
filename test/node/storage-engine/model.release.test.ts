import { test } from 'node:test';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { ModelRun } from './model-run.ts';

for (const seed of [2, 3]) {
  test(`the real storage stack agrees with a map, seed ${seed}`, async (context) => {
    const directory = await makeDirectory();
    const run = await ModelRun.open({ directory, seed, keys: 14_000 });
    context.after(async () => {
      await run.close();
      await removeDirectory(directory);
    });
    for (let step = 0; step < 120; step += 1) await run.step();
    await run.checkAll();
  });
}
