// Follows all or some keyspaces of a cluster until it is stopped (ADR 0074). Each has a follower of
// its own, and they share only bounded memory.

import { sleep, type Timer } from '../../kernel/clock.ts';
import { isFinal, MatrixError } from '../../kernel/errors.ts';
import { notify } from '../context.ts';
import { requireZstd } from '../format/zstd.ts';
import { CALL_TIMEOUT_MS, callOptions } from '../tasks/retried-call.ts';
import { Slots } from '../tasks/slots.ts';
import { runTasks, type TaskGroup } from '../tasks/task-group.ts';
import { type FullBackupOptions, FullBackups } from './full-backups.ts';
import { type FollowerContext, KeyspaceFollower } from './keyspace-follower.ts';
import { RepeatedTask } from './repeated-task.ts';

const DISCOVERY_MS = 5000;
const ACCESS_TIMEOUT_MS = 5000;
/** How long the followers may take to save their last changes. */
const ENDING_MS = 10_000;
/** Many keyspaces are polled less often, which bounds the load on the cluster. */
const MARK_MS = { min: 100, perKeyspace: 10, max: 1000 };
const UPLOADS_MAX = 8;
const SEGMENT_BYTES = 2 * 2 ** 20;
/** The total size of the changes that all followers may buffer before they upload them. */
const BUFFERS_BYTES = 32 * 2 ** 20;

export interface FollowOptions extends FullBackupOptions {
  /** By default all keyspaces, also those that are created later. */
  readonly only?: readonly string[] | undefined;
  readonly fullEveryMs: number;
  /** Ends the backup without an error. */
  readonly signal: AbortSignal;
}

export class ContinuousBackup {
  readonly #options: FollowOptions;
  readonly #followers = new Map<string, { follower: KeyspaceFollower; stop: AbortController }>();

  constructor(options: FollowOptions) {
    this.#options = options;
  }

  /** By keyspace, the age of the newest state that the location can restore. */
  lagsMs(): ReadonlyMap<string, number> {
    const now = this.#options.clock.wallNow();
    return new Map(
      Array.from(this.#followers, ([name, { follower }]) => [
        name,
        Math.max(0, now - follower.coveredUntil),
      ]),
    );
  }

  /** Rejects only at the start, if the arguments are wrong. Later failures show as lag. */
  async run(): Promise<void> {
    const { clock, signal } = this.#options;
    requireZstd();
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
    const options = { ...this.#options, signal };
    const fullBackups = new FullBackups(options);
    const context: FollowerContext = {
      ...options,
      signal: overdue,
      fullBackups,
      slots: new Slots(UPLOADS_MAX),
      bufferBytes: () => Math.min(SEGMENT_BYTES, BUFFERS_BYTES / this.#followers.size),
      markMs: () =>
        Math.min(Math.max(MARK_MS.min, MARK_MS.perKeyspace * this.#followers.size), MARK_MS.max),
    };
    await fullBackups.refresh();
    await checkAccess(options);
    const task = (action: string, delayMsMax = 0): RepeatedTask =>
      new RepeatedTask(options, { action, delayMsMax });
    const [discovery, listing] = [task('list the keyspaces'), task('list the backups')];
    const pruning = task('prune', 600_000);
    while (!signal.aborted) {
      await discovery.run(async () => {
        const names = await this.#wantedNames(options);
        this.#dropOthers(names);
        for (const name of names) {
          if (this.#followers.has(name)) continue;
          const [follower, stop] = [new KeyspaceFollower(context, name), new AbortController()];
          this.#followers.set(name, { follower, stop });
          notify(options, `Following keyspace ${name}`);
          await start(() => follower.run(stop.signal));
        }
      });
      await sleep(options.clock, DISCOVERY_MS, signal);
      listing.start(() => fullBackups.refresh());
      if (fullBackups.isPruneDue) pruning.start(() => fullBackups.prune());
    }
    // Stop the followers first, so that they do not wait for a running listing or prune.
    for (const one of this.#followers.values()) one.stop.abort();
    await Promise.all([listing.ended(), pruning.ended()]);
  }

  /** An unavailable keyspace has a follower too, whose lag raises the alert. */
  async #wantedNames(options: FollowOptions): Promise<ReadonlySet<string>> {
    if (options.only !== undefined) return new Set(options.only);
    const { keyspaces, unavailable } = await options.keyspaces.survey(
      callOptions(options, CALL_TIMEOUT_MS),
    );
    const open = keyspaces.filter(({ phase }) => phase === 'open');
    return new Set([...open, ...unavailable].map(({ name }) => name));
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
