// The mirror workload: clients put and delete keys in several shards, singly and in batches, while
// two watches keep a copy. One starts before the writes, and the other lists the keys during them.

import type { BatchResult } from '../../api/kv/kv-types.ts';
import { must } from '../../kernel/assert.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { chance, type Random } from '../../kernel/random.ts';
import type {
  Call,
  CheckedStore,
  CheckedWatch,
  Entry,
  SeenEvent,
  Stored,
} from './checked-store.ts';
import {
  checkMirrors,
  type MirrorHistory,
  type MirrorWrite,
  type StoreState,
} from './mirror-check.ts';
import {
  type Caller,
  effectOf,
  pickTwo,
  RETRY_MS,
  type Round,
  type RoundResult,
  spreadKeys,
  verdictOf,
} from './round.ts';

const KEYS = 12;
/** The second watch starts at this step. */
const LATE_STEP = 30;

interface OpenMirror {
  listedMs: number | undefined;
  readonly events: SeenEvent[];
}

export class MirrorRound implements Round {
  readonly keys: readonly string[];
  readonly #caller: Caller;
  readonly #writes: MirrorWrite[] = [];
  readonly #mirrors: OpenMirror[] = [];
  readonly #watches: { readonly watch: CheckedWatch; readonly done: Promise<void> }[] = [];
  #steps = 0;
  #watchFailure: string | undefined;

  constructor(caller: Caller, prefixes: readonly string[]) {
    this.#caller = caller;
    this.keys = spreadKeys(prefixes, KEYS).toSorted();
  }

  async prepare(): Promise<void> {
    const mirror = this.#open();
    await this.#caller.persist(() => Promise.resolve(mirror.listedMs ?? this.#watchFailure));
  }

  async step(random: Random): Promise<void> {
    this.#steps += 1;
    if (this.#steps === LATE_STEP) this.#open();
    const value = `#${this.#steps}`;
    const entries = pickTwo(random, this.keys)
      .slice(chance(random, 1, 3) ? 0 : 1)
      .map(
        (key): Entry =>
          chance(random, 1, 4) ? { type: 'delete', key } : { type: 'put', key, value },
      );
    const ended = await this.#caller.write((kv, call) => send(kv, entries, call));
    for (const [at, { type, key }] of entries.entries()) {
      const result = ended.outcome === 'ok' ? ended.value.results[at] : undefined;
      this.#writes.push({
        key,
        value: type === 'put' ? value : undefined,
        startMs: ended.startMs,
        effect: effectOf(ended),
        version: type === 'put' || result?.existed === true ? result?.version : undefined,
      });
    }
  }

  async finish(): Promise<RoundResult> {
    const writes = this.#writes;
    let history: MirrorHistory = { writes, mirrors: this.#mirrors, final: undefined };
    let lagMs = 0;
    // The store is read again each time, because a write with an unknown outcome may apply late.
    await this.#caller.persist(async () => {
      const read = await this.#readAll();
      const final = this.#watchFailure === undefined ? read : undefined;
      const mirrors = this.#mirrors.map((mirror) => ({ ...mirror, events: [...mirror.events] }));
      history = { writes, mirrors, final };
      if (final === undefined) return this.#watchFailure;
      lagMs += RETRY_MS;
      const isBroken = checkMirrors({ ...history, final: undefined }) !== undefined;
      const isOver =
        isBroken || checkMirrors(history) === undefined || lagMs >= this.#caller.patienceMs;
      return isOver ? true : undefined;
    });
    const { final } = history;
    const obstacle =
      final === undefined ? (this.#watchFailure ?? this.#caller.obstacle) : undefined;
    await Promise.all(this.#watches.flatMap(({ watch, done }) => [watch.close(), done]));
    return {
      verdict: verdictOf(checkMirrors(history), obstacle),
      acknowledged: writes.filter(({ version }) => version !== undefined).length,
      history,
    };
  }

  #open(): OpenMirror {
    const mirror: OpenMirror = { listedMs: undefined, events: [] };
    const start = must(this.keys[0], 'There are keys');
    const range = { start, end: `${this.keys.at(-1)}\0`, initial: true } as const;
    const watch = this.#caller.store().watch({ ...range, timeoutMs: Number.POSITIVE_INFINITY });
    this.#mirrors.push(mirror);
    this.#watches.push({ watch, done: this.#follow(watch, mirror) });
    return mirror;
  }

  async #follow(watch: CheckedWatch, mirror: OpenMirror): Promise<void> {
    try {
      for await (const { events, isListing } of watch.batches()) {
        for (const { type, name, text, version } of events) {
          // The range also covers the keys of other workloads.
          if (this.keys.includes(name)) mirror.events.push({ type, name, text, version });
        }
        if (!isListing) mirror.listedMs ??= this.#caller.clock.now();
      }
    } catch (error) {
      this.#watchFailure ??= `A watch failed: ${MatrixError.from(error).message}`;
    }
  }

  async #readAll(): Promise<StoreState | undefined> {
    const read = await this.#caller.read((kv, call) =>
      Promise.all(
        this.keys.map(async (key): Promise<readonly [string, Stored | null]> => {
          const item = await kv.get(key, call);
          return [key, item === undefined ? null : { text: item.text, version: item.version }];
        }),
      ),
    );
    return read.outcome === 'ok' ? Object.fromEntries(read.value) : undefined;
  }
}

/** A single write is not sent as a batch, because it takes another path through a node. */
async function send(kv: CheckedStore, entries: readonly Entry[], call: Call): Promise<BatchResult> {
  const [only] = entries;
  if (only === undefined || entries.length > 1) return await kv.batch(entries, call);
  const { applied, ...result } = await (only.type === 'put'
    ? kv.put(only.key, only.value, call)
    : kv.delete(only.key, call));
  return { applied, results: [{ ...result, conditionHeld: applied }] };
}
