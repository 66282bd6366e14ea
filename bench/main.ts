// `npm run bench`: measures MatrixKV's performance and compares it with other systems. This is not
// a test; run it on an idle machine.

import { listenForInterrupts } from '../src/cli/interrupts.ts';
import { leaveSignalsToOthers } from '../test/harness/started-processes.ts';
import { UsageError } from '../test/harness/usage-error.ts';
import { fillCompileCache } from './harness/compile-cache.ts';
import { describeMachine } from './harness/machine.ts';
import { runMode } from './modes/modes.ts';
import { type BenchOptions, HELP, parseOptions } from './options.ts';
import { writeResult } from './report/result-file.ts';

const EXIT = { failed: 1, usage: 2, interrupted: 130 } as const;

async function run(options: BenchOptions, stop: AbortSignal): Promise<void> {
  const startedAt = new Date().toISOString();
  const machine = await describeMachine();
  say(`${machine.cores} cores, ${machine.processor}, ${machine.system}, Node ${machine.node}`);
  say(`load ${machine.load.toFixed(1)}, ${machine.diskSyncsPerSecond} fsyncs per second`);
  await fillCompileCache();
  const { text, data } = await runMode(options, stop);
  if (options.output === 'table') process.stdout.write(text);
  else process.stdout.write(writeResult({ startedAt, machine, options, ...data }));
}

function say(line: string): void {
  process.stderr.write(`${line}\n`);
}

leaveSignalsToOthers();
const interrupts = listenForInterrupts();
interrupts.stop.addEventListener('abort', () =>
  say('\nStopping; press Ctrl-C again to exit immediately'),
);
interrupts.force.addEventListener('abort', () => process.exit(EXIT.interrupted));
try {
  const options = parseOptions(process.argv.slice(2));
  if (options === 'help') process.stdout.write(HELP);
  else await run(options, interrupts.stop);
} catch (error) {
  if (error instanceof UsageError) say(`bench: ${error.message}`);
  else if (!interrupts.stop.aborted) console.error(error);
  process.exitCode = error instanceof UsageError ? EXIT.usage : EXIT.failed;
}
if (interrupts.stop.aborted) process.exitCode = EXIT.interrupted;
interrupts[Symbol.dispose]();
