// Clients that read several keys at one point in time, in every way that the API offers, while
// others create, delete and expire these keys. After healing, each kind of call must succeed.

import type { Client } from '../../../src/client/client.ts';
import type { Transaction } from '../../../src/client/transaction.ts';
import { keyAfter, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between, chance } from '../../../src/lib/kernel/random.ts';
import { drawScan } from '../clients/scan-endings.ts';
import { keyNamed } from '../clients/simulated-client.ts';
import { violated } from '../invariants/violation.ts';
import type { Actor, ActorContext } from '../simulation.ts';
import { probeTtls } from '../watches/expiry-probe.ts';
import { openClient, pick } from '../watches/node-calls.ts';
import { RecordedCalls, type Scan, statesOf, statesOfItems } from './recorded-calls.ts';
import type { Effects, KeyState } from './serial-order.ts';

export const READ_KINDS = [
  'read',
  'page',
  'getMany',
  'snapshot',
  'read-only transaction',
  'range transaction',
] as const;

export interface ReadSettings {
  /** Sorted. No other client may write them. */
  readonly keys: readonly string[];
}

type Kind = (typeof READ_KINDS)[number] | 'batch';

const WRITERS: readonly Kind[] = ['batch', 'range transaction', 'range transaction'];
const KEYS = 6;
const READERS = 2;
const TTL_MS = 1_000;
const RECOVERY_MS = 20_000;
/** Small enough that a scan needs several pages. */
const LIMITS = { scanPage: 3 };

export class ReadClients implements Actor {
  readonly #context: ActorContext;
  readonly #keys: readonly string[];
  readonly #calls: RecordedCalls;
  readonly #clients: readonly Client[];
  /** The kinds that have not succeeded since healing. */
  readonly #owed = new Set<Kind>(READ_KINDS);
  #healedMs = Number.POSITIVE_INFINITY;
  #isDone = false;

  constructor(context: ActorContext, { keys }: ReadSettings) {
    this.#context = context;
    this.#keys = keys;
    this.#calls = new RecordedCalls(context);
    this.#clients = [openClient(context, LIMITS), openClient(context, LIMITS)];
  }

  start(): void {
    this.#run().catch((error: unknown) => this.#context.scheduler.fail(error));
  }

  leave(): void {
    this.#healedMs = this.#context.scheduler.now();
  }

  isDone(): boolean {
    return this.#isDone;
  }

  check(): void {
    this.#calls.check();
  }

  /** Makes a random call of this kind, and resolves with whether it has succeeded. */
  call(kind: Kind, timeoutMs: number): Promise<boolean> {
    const calls = this.#calls;
    const client = pick(this.#context.random, this.#clients);
    const options = { client, timeoutMs };
    const [keys, scan] = [this.#drawKeys(), this.#drawScan()];
    const read = async (tx: Transaction): Promise<Effects> => {
      const scanned = await statesOfItems(scan, tx.scan(scan.request));
      // An attempt may need a key that the previous one has not read.
      const wanted = scanned[0]?.value === undefined ? keys : keys.slice(1);
      const items = await Promise.all(wanted.map((key) => tx.get(key)));
      return { reads: [...scanned, ...statesOf(wanted, items)], writes: [] };
    };
    switch (kind) {
      case 'batch':
        return calls.write(
          keys.map((key) => calls.newValue(key)),
          options,
        );
      case 'read':
        return calls.read({ keys, scans: [scan] }, options);
      case 'page':
        return calls.page(scan, options);
      case 'getMany':
        return calls.record(kind, async () => ({
          reads: statesOf(keys, await client.getMany(keys, { atomic: true, timeoutMs })),
        }));
      case 'snapshot':
        return calls.record(kind, () => this.#readSnapshot(scan, options));
      case 'read-only transaction':
        return calls.transact(read, options);
      case 'range transaction':
        return calls.transact(async (tx) => this.#withWrites(await read(tx)), options);
    }
  }

  async #run(): Promise<void> {
    const context = this.#context;
    const { random } = context;
    // Only shards without recent writes merge.
    const pauseMsMax = pick(random, [150, 400, 1_000]);
    // The holds and range locks of the scans cover this key.
    const key = `${pick(random, this.#keys.slice(0, -1))}/probe`;
    await Promise.all([
      ...WRITERS.map((kind) => this.#repeat(() => kind, pauseMsMax)),
      ...Array.from({ length: READERS }, () =>
        this.#repeat(() => pick(random, [...this.#owed]), pauseMsMax / 2),
      ),
      chance(random, 1, 2) &&
        probeTtls({ ...context, key, ttlMs: TTL_MS, isOver: () => this.#owed.size === 0 }),
    ]);
    await Promise.all(this.#clients.map((client) => client.close()));
    this.#isDone = true;
  }

  async #repeat(drawKind: () => Kind, pauseMsMax: number): Promise<void> {
    const { clock, random, scheduler, world } = this.#context;
    for (; this.#owed.size > 0; await sleep(clock, between(random, 1, pauseMsMax))) {
      const calmMs = scheduler.now() - this.#healedMs;
      if (calmMs > RECOVERY_MS)
        violated(`No ${[...this.#owed].join(' or ')} succeeds after healing`);
      const kind = drawKind();
      if (!(await this.call(kind, between(random, 200, 3_000)))) continue;
      world.count(`atomic ${kind}`);
      if (calmMs >= 0) this.#owed.delete(kind);
    }
  }

  /** The reads come later, but must show a moment of the call that opened the snapshot. */
  async #readSnapshot(scan: Scan, { client, timeoutMs }: { client: Client; timeoutMs: number }) {
    const { clock, random, scheduler } = this.#context;
    const { start, end } = scan.request;
    await using snapshot = await client.snapshot({ start, end, timeoutMs });
    const endMs = scheduler.now();
    await sleep(clock, between(random, 0, 500));
    const scanned = await statesOfItems(scan, snapshot.scan({ ...scan.request, timeoutMs }));
    const items = await snapshot.getMany(scan.keys, { timeoutMs });
    return { reads: [...scanned, ...statesOf(scan.keys, items)], endMs };
  }

  /** Only keys that were read are removed, which keeps the search for an order short. */
  #withWrites({ reads }: Effects): Effects {
    const { random } = this.#context;
    const keys = new Set(reads.length === 0 ? [] : [0, 1].map(() => pick(random, reads).key));
    const writes = [...keys].map((key) => {
      const put = this.#calls.newValue(key);
      return pick<KeyState>(random, [put, { ...put, ttlMs: TTL_MS }, { key }, { key }]);
    });
    return { reads, writes };
  }

  #drawKeys(): readonly string[] {
    const { random } = this.#context;
    const length = between(random, 1, 4);
    return [...new Set(Array.from({ length }, () => pick(random, this.#keys)))];
  }

  #drawScan(): Scan {
    const { keys, request } = drawScan(this.#context.random, this.#keys);
    const end = request.end.length > 0 ? request.end : keyAfter(utf8(keys.at(-1) ?? ''));
    return { keys, request: { ...request, start: utf8(keys[0] ?? ''), end } };
  }
}

export function readKeysFrom(first: number): readonly string[] {
  return Array.from({ length: KEYS }, (_, at) => keyNamed(first + at));
}
