// Runs `mkv backup follow`, for one location or for the targets of a file.

import { checkKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import type { ProgressEvent } from '../../lib/backup/context.ts';
import { FollowerLimits } from '../../lib/backup/continuous/follower-limits.ts';
import { formatTime, SystemClock } from '../../lib/kernel/clock.ts';
import type { HostPort } from '../../lib/kernel/quantity.ts';
import { type CommandContext, endpointsOf } from '../command-context.ts';
import { usageError } from '../exit-codes.ts';
import { interruptibly } from '../interrupts.ts';
import { checkFirstOwner } from './first-owner.ts';
import { serveMetrics } from './follow-metrics.ts';
import { followTarget } from './follow-target.ts';
import { FollowedLocation } from './followed-location.ts';
import { type StorageOptions, scheduleOf } from './storage-options.ts';
import { withStorage } from './storage-session.ts';
import { readTargets } from './targets-file.ts';

interface FollowOptions extends Omit<StorageOptions, 'location'> {
  readonly location: string | undefined;
  readonly targets?: string;
  readonly keyspace?: readonly string[];
  /** Milliseconds. */
  readonly fullEvery: number;
  readonly keep?: number;
  readonly schedule?: string;
  readonly firstOwner?: string;
  /** Bytes per second. */
  readonly rate: number;
  readonly metricsListen?: HostPort;
}

interface Run {
  readonly options: FollowOptions;
  readonly context: CommandContext;
  readonly log: (line: string) => void;
}

export async function runFollow(options: FollowOptions, context: CommandContext): Promise<void> {
  const { location, targets } = options;
  const clock = new SystemClock();
  const log = (line: string): void =>
    context.terminal.note(`${formatTime(clock.wallNow())} ${line}`);
  const run = { options, context, log };
  if (location !== undefined && targets === undefined) await followLocation(location, run);
  else if (targets !== undefined && location === undefined) await followTargets(targets, run);
  else throw usageError('Give either a location or --targets');
  log('Stopped');
}

async function followLocation(location: string, run: Run): Promise<void> {
  const { options, context, log } = run;
  checkFirstOwner(options);
  const only = options.keyspace?.map((name) => checkKeyspaceName(name));
  const followed = new FollowedLocation('', await endpointsOf(options, context));
  context.terminal.neverBlock();
  const invocation = { options: { ...options, location }, context, creates: true };
  await withStorage(invocation, async (session) => {
    const { metricsListen: address } = options;
    using _metrics = address && (await serveMetrics(address, () => [followed.coverage]));
    await followed.follow(
      { ...session, ...settingsOf(run), only, onProgress: noticesTo(log) },
      options,
    );
  });
}

async function followTargets(file: string, run: Run): Promise<void> {
  const { options, context, log } = run;
  const cluster = await endpointsOf(options, context);
  const targets = (await readTargets(file)).map((target) => ({
    target,
    location: new FollowedLocation(target.name, cluster),
  }));
  context.terminal.neverBlock();
  const { metricsListen: address } = options;
  using _metrics =
    address &&
    (await serveMetrics(address, () => targets.map(({ location }) => location.coverage)));
  const common = {
    ...settingsOf(run),
    clock: new SystemClock(),
    random: context.random,
    limits: new FollowerLimits(),
  };
  await interruptibly((stop) =>
    Promise.all(
      targets.map(({ target, location }) => {
        const onProgress = noticesTo((line) => log(`${target.name}: ${line}`));
        // A signal of its own, because Node.js warns of one with many listeners.
        const shared = { ...common, onProgress, signal: AbortSignal.any([stop]) };
        return followTarget({ target, location, shared, context });
      }),
    ),
  );
}

function settingsOf({ options, context }: Run): {
  readonly fullEveryMs: number;
  readonly keep: number | undefined;
  readonly schedule: string | undefined;
  readonly bytesPerSecondMax: number;
} {
  const { fullEvery: fullEveryMs, keep, rate: bytesPerSecondMax } = options;
  return { fullEveryMs, keep, schedule: scheduleOf(options, context), bytesPerSecondMax };
}

function noticesTo(log: Run['log']): (event: ProgressEvent) => void {
  return (event) => {
    if (event.type === 'notice') log(event.message);
  };
}
