// The entry point of `mkv`: connects the program to the real streams, environment and exit code.
// bin/mkv.js imports it.

import { readFileSync } from 'node:fs';
import { styleText } from 'node:util';
import { parseObject, stringIn } from '../lib/kernel/json-reader.ts';
import { SystemRandom } from '../lib/kernel/random.ts';
import { makeNewFilesPrivate } from '../lib/telemetry/private-files.ts';
import { ignoreStraySignals } from '../lib/telemetry/signals.ts';
import { collectBuffersWithHeap } from '../node/core/storage/buffer-garbage.ts';
import { ProcessOutput } from './output/process-output.ts';
import type { Terminal } from './output/terminal.ts';
import { runProgram } from './program.ts';
import { areTextAsTyped } from './text-arguments.ts';

/** Time for connections to close gracefully before the process is forced to exit. */
const EXIT_DELAY_MS = 1_000;

ignoreStraySignals();
const output = new ProcessOutput();
const terminal: Terminal = {
  out: (data) => output.out(data),
  note: (line) => output.note(line),
  flush: () => output.flush(),
  neverBlock: () => output.neverBlock(),
  input: () => process.stdin,
  isInteractive: process.stdout.isTTY === true,
  progressStream:
    process.stderr.isTTY && process.env['TERM'] !== 'dumb' ? process.stderr : undefined,
  strong: (text) => styleText('bold', text, { stream: process.stdout }),
};

// A backup or restore would otherwise spend a third of its CPU time in full GCs.
collectBuffersWithHeap(process.versions.v8);
const manifest = parseObject(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
process.exitCode = await runProgram(process.argv.slice(2), {
  terminal,
  environment: process.env,
  random: new SystemRandom(),
  version: stringIn(manifest, 'version'),
  areTextAsTyped: () => areTextAsTyped(process.env),
  makeNewFilesPrivate,
});
// A pending connection to an unreachable host would keep the process alive for two minutes.
setTimeout(() => process.exit(), EXIT_DELAY_MS).unref();
