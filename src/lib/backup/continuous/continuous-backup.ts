// Follows all or some keyspaces of a cluster until it is stopped (ADR 0074). Each has a follower of
// its own, and they share only bounded memory.

import { sleep, type Timer } from '../../kernel/clock.ts';
import { isFinal, MatrixError } from '../../kernel/errors.ts';
import { notify } from '../context.ts';
import { defaultScheduleOf } from '../format/manifest-owner.ts';
import { CALL_TIMEOUT_MS, callOptions } from '../tasks/retried-call.ts';
import { Slots } from '../tasks/slots.ts';
import { runTasks, type TaskGroup } from '../tasks/task-group.ts';
import type { Coverage } from './coverage.ts';
import { FollowedTime } from './followed-time.ts';
import { FollowerLimits } from './follower-limits.ts';
import { type FullBackupOptions, FullBackups } from './full-backups.ts';
import { type FollowerContext, KeyspaceFollower } from './keyspace-follower.ts';
import { RepeatedTask } from './repeated-task.ts';
import { SteadyClock } from './steady-clock.ts';
import { TimelineChecker } from './timeline-checker.ts';
import { type KeyspaceState, WindowPruner } from './window-pruner.ts';

const DISCOVERY_MS = 5000;
const ACCESS_TIMEOUT_MS = 5000;
/** How long the followers may take to save their last changes. */
const ENDING_MS = 10_000;
const UPLOADS_MAX = 8;

export interface FollowOptions extends Omit<FullBackupOptions, 'followedTime' | 'limits'> {
  /** By default all keyspaces, also those that are created later. */
  readonly only?: readonly string[] | undefined;
  /** The window to keep, in multiples of `fullEveryMs`. By default nothing is pruned. */
  readonly keep?: number | undefined;
  /** For several continuous backups in one process. */
  readonly limits?: FollowerLimits | undefined;
  /** Ends the backup without an error. */
  readonly signal: AbortSignal;
}

export class ContinuousBackup {
  readonly #options: FollowOptions;
  readonly #followers = new Map<string, { follower: KeyspaceFollower; stop: AbortController }>();
  /** The keyspaces in any phase, as of the last survey. */
  #existing: ReadonlySet<string> | undefined;

  constructor(options: FollowOptions) {
    this.#options = options;
  }

  /** By keyspace. */
  coverage(): ReadonlyMap<string, Coverage> {
    const coverageOf = ({ coverage, isKeyspaceMissing }: KeyspaceFollower): Coverage =>
      this.#options.only && isKeyspaceMissing ? { ...coverage, isMissing: true } : coverage;
    return new Map(
      Array.from(this.#followers, ([name, { follower }]) => [name, coverageOf(follower)]),
    );
  }

  /** Rejects only at the start, if the arguments are wrong. Later failures show as lag. */
  async run(): Promise<void> {
    const { clock, signal } = this.#options;
    const overdue = new AbortController();
    let timer: Timer | undefined;
    await runTasks({ tasksMax: Number.POSITIVE_INFINITY, signal: undefined }, async (group) => {
      const stop = AbortSignal.any([signal, group.signal]);
      try {
        await this.#supervise({ ...group, signal: stop }, overdue.signal);
      } catch (error) {
        if (!signal.aborted || !(error instanceof MatrixError)) throw error;
      } finally {
        timer = clock.after(ENDING_MS, () => overdue.abort());
        for (const one of this.#followers.values()) one.stop.abort();
      }
    }).finally(() => timer?.cancel());
  }

  async #supervise({ start, signal }: TaskGroup, overdue: AbortSignal): Promise<void> {
    const { clock, keep, fullEveryMs, limits = new FollowerLimits() } = this.#options;
    const schedule = this.#options.schedule ?? defaultScheduleOf(keep, fullEveryMs);
    const options = {
      ...this.#options,
      signal,
      limits,
      schedule,
      followedTime: new FollowedTime(clock),
    };
    const fullBackups = new FullBackups(options);
    const pruner = keep && new WindowPruner({ ...options, keep, fullBackups });
    const context: FollowerContext = {
      ...options,
      signal: overdue,
      fullBackups,
      steadyClock: new SteadyClock(options),
      slots: new Slots(UPLOADS_MAX),
    };
    await fullBackups.refresh();
    // A keyspace that has backups here was deleted and not mistyped, and those must still expire.
    await checkAccess(options).catch((error: unknown) => {
      const hasBackups = options.only?.some((name) => fullBackups.keyspaces.includes(name));
      if (!hasBackups || MatrixError.from(error).code !== 'NOT_FOUND') throw error;
    });
    fullBackups.noteStrays();
    const task = (action: string, delayMsMax = 0): RepeatedTask =>
      new RepeatedTask(options, { action, delayMsMax });
    const [discovery, listing] = [task('list the keyspaces'), task('list the backups')];
    const pruning = task('prune', 600_000);
    const [checker, checking] = [new TimelineChecker(options), task('check the location', 600_000)];
    while (!signal.aborted) {
      await discovery.run(async () => {
        const names = await this.#wantedNames(options);
        this.#dropOthers(names);
        for (const name of names) {
          if (this.#followers.has(name)) continue;
          const [follower, stop] = [new KeyspaceFollower(context, name), new AbortController()];
          this.#followers.set(name, { follower, stop });
          notify(options, `Following keyspace ${name}`);
          await start(() => limits.share(() => follower.run(stop.signal)));
        }
      });
      await sleep(clock, DISCOVERY_MS, signal);
      listing.start(() => fullBackups.refresh());
      checking.start(() =>
        checker.run(
          [...this.#followers.values()].flatMap(({ follower }) => follower.reliance ?? []),
        ),
      );
      if (pruner && !discovery.failure)
        pruning.start(() => pruner.run((name) => this.#stateOf(name)));
    }
    // Stop the followers first, so that they do not wait for a running listing or prune.
    for (const one of this.#followers.values()) one.stop.abort();
    await Promise.all([listing.ended(), checking.ended(), pruning.ended()]);
  }

  /** An unavailable keyspace has a follower too, whose lag raises the alert. */
  async #wantedNames(options: FollowOptions): Promise<ReadonlySet<string>> {
    if (options.only !== undefined) return new Set(options.only);
    const { keyspaces, unavailable } = await options.keyspaces.survey(
      callOptions(options, CALL_TIMEOUT_MS),
    );
    this.#existing = new Set([...keyspaces, ...unavailable].map(({ name }) => name));
    const open = keyspaces.filter(({ phase }) => phase === 'open');
    return new Set([...open, ...unavailable].map(({ name }) => name));
  }

  #stateOf(name: string): KeyspaceState {
    if (this.#existing !== undefined) return this.#existing.has(name) ? 'exists' : 'deleted';
    const follower = this.#followers.get(name)?.follower;
    if (follower === undefined) return 'not-followed';
    return follower.isKeyspaceMissing ? 'deleted' : 'exists';
  }

  #dropOthers(names: ReadonlySet<string>): void {
    for (const [name, { stop }] of this.#followers) {
      if (names.has(name)) continue;
      stop.abort();
      this.#followers.delete(name);
      notify(this.#options, `No longer following keyspace ${name}, which was deleted`);
    }
  }
}

/** Throws if every keyspace fails permanently, as with a typo or a missing permission. */
async function checkAccess(options: FollowOptions): Promise<void> {
  const call = callOptions(options, ACCESS_TIMEOUT_MS);
  const calls = options.only?.map((name) => options.changes.head(name, call)) ?? [
    options.keyspaces.survey(call),
  ];
  const errors: readonly unknown[] = await Promise.any(calls).then(
    () => [],
    (failure: AggregateError) => failure.errors,
  );
  const isHopeless = (error: unknown): boolean => isFinal(MatrixError.from(error));
  if (errors.length > 0 && errors.every(isHopeless)) throw errors[0];
}
