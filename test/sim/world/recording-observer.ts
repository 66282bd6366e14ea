// Writes a simulated node's log to the trace, to help debug a failing seed. A line at level `error`
// fails the run, because nothing in a simulation should need human attention, except for the
// expected consequences of its faults.

import {
  type Fields,
  type Logger,
  type Metrics,
  NOOP_OBSERVER,
  type Observer,
} from '../../../src/lib/kernel/observer.ts';

export interface RecordingOptions {
  readonly record: (line: string) => void;
  readonly fail: (error: unknown) => void;
  readonly onCount?: Metrics['count'];
}

const EXPECTED: readonly string[] = [
  // Two of three machines can be unreachable for long enough to be declared down.
  'Too many stores are down; re-replication is paused',
  // Partitions outlast the short `--auth-max-age` of a run.
  'Access policy has expired; rejecting requests from users',
  // Faults fill the disks.
  'Disk is nearly full: delete keys or enlarge the volume',
  'Disk is too full for deletes: enlarge the volume',
];

const nothing = (): void => {};

export function recordingObserver(options: RecordingOptions): Observer {
  return {
    log: recordingLogger(options, {}),
    metrics: { ...NOOP_OBSERVER.metrics, count: options.onCount ?? nothing },
  };
}

function recordingLogger(options: RecordingOptions, context: Fields): Logger {
  const record = (fields: Fields, message: string): void =>
    options.record(`${message} ${describe({ ...context, ...fields })}`);
  return {
    error: (fields, message) => {
      record(fields, message);
      if (EXPECTED.includes(message)) return;
      options.fail(new Error(`${message} ${describe({ ...context, ...fields })}`));
    },
    warn: record,
    info: record,
    debug: nothing,
    child: (fields) => recordingLogger(options, { ...context, ...fields }),
  };
}

function describe(fields: Fields): string {
  return JSON.stringify(fields, (_key, value: unknown) =>
    value instanceof Error ? value.message : value,
  );
}
