// `npm run soak`: long runs of the real storage stack.

import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { orUsageError, readNumber, UsageError } from '../../harness/usage-error.ts';
import { ModelRun } from './model-run.ts';
import { soakNode } from './node-soak.ts';

const HELP = `Writes to the real storage stack for a long time, and checks every read.

  npm run soak -- model|node [options]

  model            the storage stack in this process, compared with a map
  node             a real node with consistency checks every 2 s and splits; reads back keys at table boundaries

  --megabytes N    how much to write (default 5000)
  --keys N         about 1 kB each; more than 110000 reach LevelDB's level 3 (default 150000)
  --seed N         repeats the operations (default: random)

Exit codes: 0 every read was correct, 1 failed, 2 usage error.
`;

interface SoakOptions {
  readonly bytes: number;
  readonly keys: number;
  readonly seed: number;
}

const MEGABYTE = 1_000_000;
const MODES = { model: soakModel, node: soakNode };

async function soakModel({ bytes, keys, seed }: SoakOptions): Promise<void> {
  const directory = await makeDirectory();
  const run = await ModelRun.open({ directory, seed, keys });
  try {
    for (let step = 1; run.bytesWritten < bytes; step += 1) {
      await run.step();
      if (step % 200 === 0) console.log(`${Math.round(run.bytesWritten / MEGABYTE)} MB written`);
    }
    await run.checkAll();
  } finally {
    await run.close();
    await removeDirectory(directory);
  }
}

async function main(): Promise<void> {
  const { values, positionals } = orUsageError(() =>
    parseArgs({
      allowPositionals: true,
      options: {
        megabytes: { type: 'string', default: '5000' },
        keys: { type: 'string', default: '150000' },
        seed: { type: 'string', default: String(randomInt(1_000_000)) },
        help: { type: 'boolean', short: 'h' },
      },
    }),
  );
  if (values.help === true) return console.log(HELP);
  const [mode, ...rest] = positionals;
  if ((mode !== 'model' && mode !== 'node') || rest.length > 0) throw new UsageError(HELP);
  const bytes = MEGABYTE * readNumber('megabytes', values.megabytes, { min: 1, max: 10_000_000 });
  const keys = readNumber('keys', values.keys, { min: 1000, max: 5_000_000 });
  const seed = readNumber('seed', values.seed, { min: 0, max: 2 ** 32 - 1 });
  console.log(`Seed ${seed}`);
  await MODES[mode]({ bytes, keys, seed });
  console.log('Every read was correct');
}

try {
  await main();
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}
