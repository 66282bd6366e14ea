// The reads workload: guests book one room, which is free if a scan finds no booking. A booking has
// a key under every prefix, so each read must see one whole booking or none.

import { must } from '../../kernel/assert.ts';
import { sleep } from '../../kernel/clock.ts';
import { chance, type Random } from '../../kernel/random.ts';
import type { Call, CheckedReader, CheckedStore, Named } from './checked-store.ts';
import { type Caller, type Round, type RoundResult, verdictOf } from './round.ts';

/** Each guest has its own keys, so only a range check makes two bookings conflict. */
const GUESTS = ['a', 'b', 'c', 'd'];
const READERS = ['getMany', 'transaction', 'snapshot'] as const;
/** Lets bookings change between the scans of a snapshot. */
const SNAPSHOT_PAUSE_MS = 20;

interface Seen {
  readonly reader: (typeof READERS)[number];
  readonly items: readonly Named[];
  /** The booking that the read shows, if its cancellation was acknowledged before the read. */
  readonly stale: string | undefined;
}

export class ReadsRound implements Round {
  readonly keys: readonly string[];
  readonly #caller: Caller;
  readonly #prefixes: readonly string[];
  readonly #seen: Seen[] = [];
  readonly #cancelled: string[] = [];
  #bookings = 0;
  #acknowledged = 0;

  constructor(caller: Caller, prefixes: readonly string[]) {
    this.#caller = caller;
    this.#prefixes = prefixes.toSorted();
    this.keys = this.#prefixes.flatMap((prefix) => GUESTS.map((guest) => prefix + guest));
  }

  /** The room is free at first. */
  async prepare(): Promise<void> {}

  async step(random: Random): Promise<void> {
    if (chance(random, 1, 2))
      await this.#read(must(READERS[random.below(READERS.length)], 'The index is in range'));
    else
      await this.#bookOrCancel(must(GUESTS[random.below(GUESTS.length)], 'The index is in range'));
  }

  async finish(): Promise<RoundResult> {
    const caller = this.#caller;
    const final = await caller.persist(() => this.#read('getMany'));
    const violation = this.#seen.map((seen) => this.#violationOf(seen)).find(Boolean);
    const verdict = verdictOf(violation, final === undefined ? caller.obstacle : undefined);
    return { verdict, acknowledged: this.#acknowledged, history: { reads: this.#seen } };
  }

  async #bookOrCancel(guest: string): Promise<void> {
    this.#bookings += 1;
    const booking = `booking ${this.#bookings}`;
    const ended = await this.#caller.write((kv, call) =>
      kv.transaction(async (tx) => {
        const found = await this.#scan(tx);
        for (const { name } of found) tx.delete(name);
        if (found.length === 0)
          for (const prefix of this.#prefixes) tx.put(prefix + guest, booking);
        return found;
      }, call),
    );
    if (ended.outcome !== 'ok') return;
    this.#acknowledged += 1;
    // No two transactions may cancel the same booking.
    const [first] = this.#record(
      { reader: 'transaction', items: ended.value },
      this.#cancelled,
    ).items;
    if (first !== undefined) this.#cancelled.push(first.text);
  }

  async #read(reader: Seen['reader']): Promise<Seen | undefined> {
    const cancelled = [...this.#cancelled];
    const ended = await this.#caller.read(async (kv, call) => {
      if (reader === 'snapshot') return await this.#readSnapshot(kv, call);
      if (reader === 'transaction') return await kv.transaction((tx) => this.#scan(tx), call);
      return (await kv.getMany(this.keys, { ...call, atomic: true })).filter(
        (item) => item !== undefined,
      );
    });
    return ended.outcome === 'ok'
      ? this.#record({ reader, items: ended.value }, cancelled)
      : undefined;
  }

  async #readSnapshot(kv: CheckedStore, call: Call): Promise<readonly Named[]> {
    const range = { start: `${this.#prefixes[0]}`, end: `${this.#prefixes.at(-1)}z` };
    const snapshot = await kv.snapshot({ ...range, ...call });
    const { clock } = this.#caller;
    const slowly: CheckedReader = {
      async *scan(bounds) {
        await sleep(clock, SNAPSHOT_PAUSE_MS);
        yield* snapshot.scan({ ...bounds, ...call });
      },
    };
    return await this.#scan(slowly).finally(() => snapshot.close());
  }

  async #scan(reader: CheckedReader): Promise<readonly Named[]> {
    const items: Named[] = [];
    for (const start of this.#prefixes) {
      for await (const item of reader.scan({ start, end: `${start}z` })) items.push(item);
    }
    return items;
  }

  #record({ reader, items }: Omit<Seen, 'stale'>, cancelled: readonly string[]): Seen {
    const stale = cancelled.find((booking) => booking === items[0]?.text);
    const seen = { reader, items: items.map(({ name, text }) => ({ name, text })), stale };
    this.#seen.push(seen);
    return seen;
  }

  #violationOf({ reader, items, stale }: Seen): string | undefined {
    const found = JSON.stringify(items);
    if (stale !== undefined) return `A ${reader} saw ${stale} after it was cancelled`;
    if (items.some(({ text }) => text !== items[0]?.text))
      return `A ${reader} saw two bookings: ${found}`;
    const isWhole = items.length === 0 || items.length === this.#prefixes.length;
    return isWhole ? undefined : `A ${reader} saw a part of a booking: ${found}`;
  }
}
