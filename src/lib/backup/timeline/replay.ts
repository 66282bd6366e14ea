// Computes the keys of a keyspace at a revision, from a backup and the changes after it.
//
// It reads the changes newest first, so the first one that it sees of a key is the one that counts,
// and it need remember only keys, not values. If even those exceed its memory, it drops the upper
// half of them, and covers that range in another pass.

import { sizeOf } from '../../api/keyspace/batches.ts';
import type { KeyspaceKey, KeyspaceLease } from '../../api/keyspace/keyspace-service.ts';
import { must } from '../../kernel/assert.ts';
import { EMPTY, mapKeyBytes, rangesOverlap, toMapKey } from '../../kernel/bytes.ts';
import type { Advance, BackupContext } from '../context.ts';
import type { BackupKeyspace } from '../format/manifest-body.ts';
import { readKeyspaceChunk } from '../location/chunks.ts';
import { readSegments } from '../location/segments.ts';
import type { Moment } from '../timeline/moment.ts';
import { checkSameHistory, type Lineage, lineageOfSegment } from './lineage.ts';

/** The TTL for a lease that ended before the follower read it. Its holder has time to renew it. */
const UNKNOWN_TTL_SECONDS = 60;
const SEEN_BYTES_MAX = 48 * 2 ** 20;
/** The memory of a remembered key, in addition to its bytes. */
const SEEN_OVERHEAD_BYTES = 80;
const BATCH = { keys: 2000, bytes: 2 * 2 ** 20 };

export interface ReplayOptions extends BackupContext, Pick<Moment, 'revision' | 'segments'> {
  readonly base: BackupKeyspace;
  /** Each segment must belong to the history that leads from the first to the second. */
  readonly ends: readonly [Lineage, Lineage];
  readonly advance: Advance;
  /** Only tests lower it. */
  readonly seenBytesMax?: number | undefined;
}

/** The key range of one pass, with one character per byte. An empty `end` means no upper bound. */
interface Pass {
  readonly start: string;
  end: string;
  /** The size of each changed key with its value at the revision, or 0 if it is deleted. */
  readonly seen: Map<string, number>;
  seenBytes: number;
}

export class Replay {
  /** Complete once `batches` has ended. */
  readonly totals = { keys: 0, sizeBytes: 0 };
  readonly #options: ReplayOptions;
  /** The TTLs of the leases of the keys so far. A value is undefined until the TTL is found. */
  readonly #ttls = new Map<bigint, number | undefined>();

  constructor(options: ReplayOptions) {
    this.#options = options;
  }

  /** The order is the same in each run. A key may be repeated in a later pass. */
  async *batches(): AsyncIterable<readonly KeyspaceKey[]> {
    let start = '';
    do {
      const pass: Pass = { start, end: '', seen: new Map(), seenBytes: 0 };
      yield* this.#changedKeys(pass);
      yield* this.#unchangedKeys(pass);
      start = pass.end;
    } while (start !== '');
  }

  /** Returns the leases that have keys. Call it after `batches`, which collects them. */
  async leases(): Promise<readonly KeyspaceLease[]> {
    for (const chunk of this.#options.base.leaseChunks) {
      this.#learn((await readKeyspaceChunk(this.#options, { chunk, part: 'leases' })).leases);
    }
    return Array.from(this.#ttls, ([id, ttlSeconds = UNKNOWN_TTL_SECONDS]) => ({ id, ttlSeconds }));
  }

  async *#changedKeys(pass: Pass): AsyncIterable<readonly KeyspaceKey[]> {
    const { base, revision, segments, ends, advance } = this.#options;
    let [, later] = ends;
    let batch: KeyspaceKey[] = [];
    let bytes = 0;
    for await (const segment of readSegments(this.#options, segments.toReversed())) {
      checkSameHistory(later, lineageOfSegment(segment));
      later = lineageOfSegment(segment);
      for (const change of segment.changes.toReversed()) {
        if (change.modRevision > revision || change.modRevision <= base.revision) continue;
        if (!this.#see(pass, change) || change.version === 0) continue;
        // A view would keep its whole segment in memory.
        batch.push({ ...change, key: Buffer.from(change.key), value: Buffer.from(change.value) });
        this.#needLease(change);
        bytes += sizeOf(change);
        if (batch.length < BATCH.keys && bytes < BATCH.bytes) continue;
        yield batch;
        [batch, bytes] = [[], 0];
      }
      this.#learn(segment.leases);
      if (pass.start === '') advance({ sizeBytes: segment.storedBytes, keys: 0 });
    }
    checkSameHistory(later, ends[0]);
    yield batch;
    // Keys count only now, because a later pass repeats those that this one has dropped.
    for (const size of pass.seen.values()) if (size > 0) this.#count(size);
  }

  async *#unchangedKeys(pass: Pass): AsyncIterable<readonly KeyspaceKey[]> {
    const range = { start: mapKeyBytes(pass.start), end: pass.end ? mapKeyBytes(pass.end) : EMPTY };
    for (const chunk of this.#options.base.chunks) {
      if (!rangesOverlap(chunk, range)) continue;
      const content = await readKeyspaceChunk(this.#options, { chunk, part: 'keys' });
      const keys = content.keys.filter((one) => isUnseen(pass, toMapKey(one.key)));
      for (const one of keys) {
        this.#needLease(one);
        this.#count(sizeOf(one));
      }
      yield keys;
      this.#options.advance({ sizeBytes: chunk.sizeBytes, keys: keys.length });
    }
  }

  /** Returns whether this is the newest change of a key that belongs to the pass. */
  #see(pass: Pass, change: KeyspaceKey): boolean {
    const key = toMapKey(change.key);
    if (!isUnseen(pass, key)) return false;
    pass.seen.set(key, change.version > 0 ? sizeOf(change) : 0);
    pass.seenBytes += SEEN_OVERHEAD_BYTES + key.length;
    if (pass.seenBytes <= (this.#options.seenBytesMax ?? SEEN_BYTES_MAX)) return true;
    const dropped = [...pass.seen.keys()].sort().slice(Math.ceil(pass.seen.size / 2));
    pass.end = must(dropped[0], 'The memory must fit more than one key');
    for (const one of dropped) {
      pass.seen.delete(one);
      pass.seenBytes -= SEEN_OVERHEAD_BYTES + one.length;
    }
    return key < pass.end;
  }

  #needLease({ lease }: KeyspaceKey): void {
    if (lease !== 0n && !this.#ttls.has(lease)) this.#ttls.set(lease, undefined);
  }

  #count(sizeBytes: number): void {
    this.totals.keys += 1;
    this.totals.sizeBytes += sizeBytes;
  }

  #learn(leases: readonly KeyspaceLease[]): void {
    for (const { id, ttlSeconds } of leases) {
      if (this.#ttls.has(id)) this.#ttls.set(id, this.#ttls.get(id) ?? ttlSeconds);
    }
  }
}

function isUnseen({ start, end, seen }: Pass, key: string): boolean {
  return key >= start && (end === '' || key < end) && !seen.has(key);
}
