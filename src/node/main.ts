// The node process: arguments, signals and exit codes. A failure is reported in one sentence, as
// the last line on standard error.
//
// The signal handlers are installed before the node's modules load. PID 1 of a container ignores a
// signal that has no handler, so the runtime would wait out its whole grace period.

import { SystemClock } from '../lib/kernel/clock.ts';
import { NODE_EXIT_CODES, nodeExitCodeOf } from '../lib/kernel/cluster/node-exit-codes.ts';
import { MatrixError } from '../lib/kernel/errors.ts';
import { makeNewFilesPrivate } from '../lib/telemetry/private-files.ts';
import { ignoreStraySignals, STOP_SIGNALS } from '../lib/telemetry/signals.ts';
import { openStandardStreams } from '../lib/telemetry/standard-streams.ts';

/** One stop request can arrive twice: from the terminal or systemd, and from npm or bin/mkv.js. */
const DUPLICATE_SIGNAL_MS = 1_000;

const streams = openStandardStreams();
const stop = Promise.withResolvers<void>();
let hasOpened = false;

/**
 * Before the storage is open, the process exits immediately: it has no leadership to transfer, and
 * leaves nothing behind that a crash would not.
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

/** Prints the reason as the last line and exits. */
function die(error: unknown, code = nodeExitCodeOf(error)): never {
  const text =
    error instanceof MatrixError
      ? error.text
      : String(error instanceof Error ? error.stack : error);
  return streams.exit(code, text);
}

/** The soft limit on open files, which Node has raised as far as allowed. Windows has none. */
function readOpenFilesMax(): number {
  // Otherwise the report does a reverse DNS lookup for every open socket.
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

ignoreStraySignals();
makeNewFilesPrivate();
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
// With TLS, SIGHUP reloads the certificates, and must not end a node that is starting.
if (config.tls !== undefined) process.on('SIGHUP', () => {});
if (config.exitWithParent) {
  // Standard input ends when the supervisor that holds the other end of the pipe exits.
  process.stdin.on('end', onStopWanted).on('error', onStopWanted).resume();
}
const { readSource } = await import('./config/config-source.ts');
const { createObserver } = await import('./wiring/observer.ts');
const { runNode } = await import('./wiring/program.ts');
const { level, format } = config.log;
const observed = createObserver({
  level,
  format,
  fields: { node: config.name },
  output: streams.stdout,
});
const host = {
  die,
  givenOptions: readSource(argv, process.env).given(),
  openFilesMax: readOpenFilesMax(),
  memoryBytesMax: readMemoryBytesMax(),
  v8Version: process.versions.v8,
  hasOpened: () => {
    hasOpened = true;
  },
  stopWanted: stop.promise,
  onReloadWanted: (listener: () => void) => process.on('SIGHUP', listener),
};
runNode(config, { observed, host }).then(
  () => streams.exit(NODE_EXIT_CODES.stopped),
  (error: unknown) => die(error),
);
