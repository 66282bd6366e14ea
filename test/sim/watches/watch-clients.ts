// Runs the clients of watches, TTLs, leases and locks, and checks what must follow after healing:
// keys expire, watches catch up, and the watched shards hibernate.

import { describeBytes, EMPTY, view } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { fork } from '../../../src/lib/kernel/random.ts';
import { isDataKey, userKeyOf } from '../../../src/node/core/storage/keys.ts';
import { decodeValue } from '../../../src/node/features/kv/state/record.ts';
import { violated } from '../invariants/violation.ts';
import type { Actor, ActorContext } from '../simulation.ts';
import { probeLeases, probeTtls } from './expiry-probe.ts';
import { KnownChanges, shorten } from './known-changes.ts';
import { fillLeases, holdLeases, readKeys, TERM_MS_MAX, writeTtls } from './lifetime-clients.ts';
import { LifetimeKeys } from './lifetime-keys.ts';
import { Lifetimes } from './lifetimes.ts';
import { LockHolders } from './lock-holders.ts';
import { callNode, openClient } from './node-calls.ts';
import { keepLifetimes, touchKeys } from './update-clients.ts';
import { keysAfter, type WatchSettings } from './watch-settings.ts';
import { WatchView } from './watch-view.ts';
import { pollNodes, type Watcher, type WatchSpec, watchWithLibrary } from './watchers.ts';

export interface WatchClientsOptions extends WatchSettings {
  /** The number of the workload's keys. */
  readonly keys: number;
  /** False if consistency checks keep waking the shards. */
  readonly mayHibernate: boolean;
}

/** A restart begins a term again, and a new leader waits 3 s. Locks and retries add to that. */
const LATE_MS_MAX = 8_000;
/** A feed may wait 10 s for a leader that is lost. */
const CATCH_UP_MS_MAX = 15_000;
const HIBERNATION_MS_MAX = 30_000;
/** Longer than any poll of a watcher, and than the call of a feed. */
const ASLEEP_MS = 5_500;
const RETRY_MS = 200;
const ALL_KEYS = { start: EMPTY, end: EMPTY, limit: 1_000, reverse: false, keysOnly: false };

export class WatchClients implements Actor {
  readonly #context: ActorContext;
  readonly #options: WatchClientsOptions;
  readonly #keys: ReturnType<typeof keysAfter>;
  readonly #known = new KnownChanges();
  readonly #lifetimes = new Lifetimes();
  readonly #calls: LifetimeKeys;
  readonly #views: WatchView[] = [];
  readonly #open = new Set<WatchView>();
  readonly #end = new AbortController();
  #isHealed = false;
  #isDone = false;

  constructor(context: ActorContext, options: WatchClientsOptions) {
    const { keys, lateMsMax = Number.POSITIVE_INFINITY } = options;
    this.#context = context;
    this.#options = options;
    this.#keys = keysAfter(keys);
    this.#calls = new LifetimeKeys(context, { lifetimes: this.#lifetimes, lateMsMax });
    context.world.watchWrites((operation) => {
      if (operation.type !== 'put' || !isDataKey(operation.key)) return;
      const { version, value } = decodeValue(operation.key, operation.value);
      this.#known.note({ key: textOf(userKeyOf(operation.key)), version, value: textOf(value) });
    });
  }

  start(): void {
    const { watchers, ttlWriters, leaseHolders, readers, applications } = this.#options;
    const { withTtl, leased, lock } = this.#keys;
    const isOver = (): boolean => this.#isHealed;
    const common = { calls: this.#calls, all: [...withTtl, ...leased], isOver };
    const clients = Array.from({ length: applications }, () => openClient(this.#context));
    const holders = new LockHolders(lock, isOver);
    const fillers = this.#options.fillsLeases === true ? 1 : 0;
    const writing = [
      ...this.#several(fillers, (own) => fillLeases({ ...own, ...common, own: [] })),
      ...this.#several(ttlWriters, (own) => writeTtls({ ...own, ...common, own: withTtl })),
      ...this.#several(leaseHolders, (own) => holdLeases({ ...own, ...common, own: leased })),
      ...this.#several(readers, (own) => readKeys({ ...own, ...common, own: [] })),
      ...clients.map((client) => holders.compete(this.#ownContext(), client)),
      ...this.#probes(isOver),
    ];
    const watching = [
      ...this.#several(watchers, (own) => pollNodes(this.#watcher(own))),
      ...clients.map((client) => watchWithLibrary(this.#watcher(this.#ownContext()), client)),
    ];
    const updaters = this.#options.updates === true ? 1 : 0;
    const updating = [keepLifetimes, keepLifetimes, touchKeys].flatMap((run) =>
      this.#several(updaters, (own) => run({ ...own, ...common, own: common.all })),
    );
    const expiring = Promise.all([...writing, ...updating]).then(() => this.#awaitExpiry());
    for (const task of [expiring, ...watching]) {
      task.catch((error: unknown) => this.#context.scheduler.fail(error));
    }
  }

  leave(): void {
    this.#isHealed = true;
  }

  isDone(): boolean {
    return this.#isDone;
  }

  check(): void {
    const operations = this.#calls.history.operations();
    this.#known.noteCalls([...this.#context.history.operations(), ...operations]);
    this.#lifetimes.check(operations, this.#known);
    for (const one of this.#views) one.checkGaps();
  }

  async settle(): Promise<void> {
    const { world, clock } = this.#context;
    await this.#within(CATCH_UP_MS_MAX, async () => {
      const present = await this.#scan();
      if (present === undefined) return 'No scan succeeds';
      const keys = new Set(present.keys());
      const views = [...this.#open].filter(({ isEstablished }) => isEstablished);
      return views.map((one) => one.findLag(keys)).find((lag) => lag !== undefined);
    });
    this.check();
    if (this.#options.mayHibernate && this.#open.size > 0) {
      await this.#within(HIBERNATION_MS_MAX, async () => {
        const before = world.lookout.wakefulMessages;
        await sleep(clock, ASLEEP_MS);
        return world.lookout.wakefulMessages === before ? undefined : 'Watched shards stay awake';
      });
      world.count('watched shards hibernate');
    }
    this.#end.abort();
  }

  #probes(isOver: () => boolean): Promise<void>[] {
    const { probeTtlMs: ttlMs } = this.#options;
    if (ttlMs === undefined) return [];
    const { withTtl, leased } = this.#keys;
    return [
      probeTtls({ ...this.#ownContext(), key: `${withTtl[0]}/probe`, ttlMs, isOver }),
      probeLeases({ ...this.#ownContext(), key: `${leased[0]}/probe`, ttlMs, isOver }),
    ];
  }

  async #awaitExpiry(): Promise<void> {
    const { withTtl, leased } = this.#keys;
    const termMs = Math.max(TERM_MS_MAX, this.#options.probeTtlMs ?? 0);
    await this.#within(termMs + LATE_MS_MAX, async () => {
      const present = await this.#scan();
      if (present === undefined) return 'No scan succeeds';
      const [key] = [...present].find(([, hasLifetime]) => hasLifetime) ?? [];
      return key && `The key ${shorten(key)} outlives its TTL or lease`;
    });
    // These reads show that the keys without a lifetime are still there.
    await Promise.all([...withTtl, ...leased].map((key) => this.#calls.get(key)));
    this.#isDone = true;
  }

  /** Returns the keys that exist, and whether each has a lifetime. */
  async #scan(): Promise<ReadonlyMap<string, boolean> | undefined> {
    const response = await callNode(this.#context, (kv, context) => kv.scan(ALL_KEYS, context));
    if (response.type !== 'ok' || response.result.next !== undefined) return undefined;
    const present = new Map<string, boolean>();
    for (const { key, value, version, ttlMs, isLeased = false } of response.result.items) {
      this.#known.note({ key: textOf(key), value: textOf(value), version });
      present.set(textOf(key), isLeased || ttlMs !== undefined);
    }
    return present;
  }

  /** Repeats a check until it finds no problem. */
  async #within(limitMs: number, findProblem: () => Promise<string | undefined>): Promise<void> {
    const { clock } = this.#context;
    const endMs = clock.now() + limitMs;
    let problems: string[] = [];
    while (clock.now() < endMs) {
      const problem = await findProblem();
      if (problem === undefined) return;
      problems = [...new Set([...problems.slice(-1), problem])];
      await sleep(clock, RETRY_MS);
    }
    violated(`${problems.join('. ')}, for ${limitMs} ms after all was healed`);
  }

  #watcher(context: ActorContext): Watcher {
    return {
      ...context,
      keys: this.#keys.all,
      pauseMs: this.#options.pauseMs,
      open: (spec) => this.#openView(spec),
      close: (closed, reason) => {
        this.#open.delete(closed);
        if (reason === 'closed') return;
        const { historyBytesMax, historyMs } = this.#options.limits ?? {};
        if ((historyBytesMax ?? historyMs) === undefined) {
          violated(`${closed.name} gets HISTORY_GONE, although no history was trimmed`);
        }
        context.world.count(reason);
      },
      isHealed: () => this.#isHealed,
      signal: this.#end.signal,
    };
  }

  #openView({ range, initial }: WatchSpec): WatchView {
    const { scheduler, world } = this.#context;
    const bounds = `${describeBytes(range.start)} to ${describeBytes(range.end)}`;
    const name = `Watch ${this.#views.length + 1} (${bounds}${initial ? ', initial' : ''})`;
    const opened = new WatchView({
      name,
      range,
      initial,
      known: this.#known,
      record: (line) => scheduler.record(line),
      onDeleted: (put, isExpired) => {
        world.count('watch saw a delete');
        if (isExpired) world.count('watch saw an expiry');
        this.#lifetimes.checkCause(put, { isExpired, nowMs: scheduler.now() });
        this.#lifetimes.gone(put, scheduler.now());
      },
    });
    this.#views.push(opened);
    this.#open.add(opened);
    return opened;
  }

  #several(length: number, run: (context: ActorContext) => Promise<void>): Promise<void>[] {
    return Array.from({ length }, () => run(this.#ownContext()));
  }

  #ownContext(): ActorContext {
    return { ...this.#context, random: fork(this.#context.random) };
  }
}

function textOf(bytes: Uint8Array): string {
  return view(bytes).toString();
}
