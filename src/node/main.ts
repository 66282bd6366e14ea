// The process of a node: its arguments, its signals, and how it ends. Whatever ends it is said in
// one sentence, the last line of standard error.
//
// The node is loaded only when there is an ear for signals. The first process of a container
// ignores those that it has none for, and would then be waited for in vain.

import { SystemClock } from '../kernel/clock.ts';
import { MatrixError } from '../kernel/errors.ts';
import { NODE_EXIT_CODES, nodeExitCodeOf } from '../kernel/node-exit-codes.ts';
import { openStandardStreams } from '../telemetry/standard-streams.ts';

const STOP_SIGNALS = ['SIGTERM', 'SIGINT'] as const;
/** One request can arrive twice: from the terminal or systemd, and from npm or bin/mkv.js. */
const DUPLICATE_SIGNAL_MS = 1_000;

const streams = openStandardStreams();
const stop = Promise.withResolvers<void>();
let hasOpened = false;

/**
 * Before storage is open there is nothing to hand over, and nothing that a killed process could not
 * leave behind.
 */
function onStopWanted(): void {
  if (!hasOpened) streams.exit(NODE_EXIT_CODES.stopped);
  stop.resolve();
}

/** The first signal starts a graceful shutdown. A later one terminates the process. */
function onStopSignal(signal: NodeJS.Signals): void {
  new SystemClock().after(DUPLICATE_SIGNAL_MS, () => process.off(signal, onStopSignal));
  onStopWanted();
}

/** Says why, as the last line, and ends. */
function die(error: unknown, code = nodeExitCodeOf(error)): never {
  const text =
    error instanceof MatrixError
      ? error.text
      : String(error instanceof Error ? error.stack : error);
  return streams.exit(code, text);
}

/** Node has raised its limit as far as it may. Windows has none. */
function readOpenFilesMax(): number {
  // It would look up the names of all whom this process talks to.
  Object.assign(process.report, { excludeNetwork: true });
  const { userLimits } = process.report.getReport() as {
    readonly userLimits?: { readonly open_files?: { readonly soft?: number | 'unlimited' } };
  };
  const limit = userLimits?.open_files?.soft;
  return typeof limit === 'number' ? limit : Number.POSITIVE_INFINITY;
}

/** Without a limit, Node reports 0 or a number near 2^64, depending on the system. */
function readMemoryBytesMax(): number | undefined {
  const bytes = process.constrainedMemory();
  return bytes > 0 && Number.isSafeInteger(bytes) ? bytes : undefined;
}

for (const signal of STOP_SIGNALS) process.on(signal, onStopSignal);
process.on('uncaughtException', (error) => die(error));
process.on('unhandledRejection', (error) => die(error));

const argv = process.argv.slice(2);
if (argv.includes('--help') || argv.includes('-h')) {
  const { helpText } = await import('./config/config-options.ts');
  process.stdout.write(helpText());
  process.exit(NODE_EXIT_CODES.stopped);
}
const { parseConfig } = await import('./config/config.ts');
let config: ReturnType<typeof parseConfig>;
try {
  config = parseConfig(argv, process.env);
} catch (error) {
  die(error, NODE_EXIT_CODES.usage);
}
if (config.exitWithParent) {
  // The supervisor that holds the other end is gone.
  process.stdin.on('end', onStopWanted).on('error', onStopWanted).resume();
}
const { createObserver } = await import('./observer.ts');
const { runNode } = await import('./program.ts');
const { level, format } = config.log;
const observed = createObserver({
  level,
  format,
  fields: { node: config.name },
  output: streams.stdout,
});
const host = {
  die,
  openFilesMax: readOpenFilesMax(),
  memoryBytesMax: readMemoryBytesMax(),
  v8Version: process.versions.v8,
  hasOpened: () => {
    hasOpened = true;
  },
  stopWanted: stop.promise,
};
runNode(config, { observed, host }).then(
  () => streams.exit(NODE_EXIT_CODES.stopped),
  (error: unknown) => die(error),
);
