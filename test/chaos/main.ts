// `npm run chaos` uses two processes. The outer one creates a directory and namespaces
// (`own-world.ts`), starts this program again inside them, and cleans up however it exits. The
// inner one performs the run.

import { randomInt } from 'node:crypto';
import { leaveSignalsToOthers } from '../harness/started-processes.ts';
import { UsageError } from '../harness/usage-error.ts';
import { ROOM_VARIABLE, type Room, runInside } from './inside.ts';
import { HELP, parseOptions } from './options.ts';
import { runOutside } from './outside.ts';
import { EXIT } from './report.ts';

const SEEDS = 2 ** 31;

leaveSignalsToOthers();
try {
  const options = parseOptions(process.argv.slice(2), () => randomInt(SEEDS));
  const room = process.env[ROOM_VARIABLE];
  if (options === 'help') process.stdout.write(HELP);
  else if (room === undefined) process.exitCode = await runOutside(options);
  // The cast is safe because the outer process wrote the value.
  else process.exit(await runInside(options, JSON.parse(room) as Room));
} catch (error) {
  console.error(error instanceof UsageError ? `chaos: ${error.message}` : error);
  process.exit(error instanceof UsageError ? EXIT.usage : EXIT.bad);
}
