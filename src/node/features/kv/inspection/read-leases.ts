// The shard operation that reads one page of a shard's live leases.

import type { LeaseId } from '../../../../lib/api/kv/lease-id.ts';
import { withoutSecret } from '../../../../lib/api/kv/lease-id.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import type { ReadBudget } from '../../../../lib/kernel/budget.ts';
import { EMPTY, equalBytes, intersectRanges } from '../../../../lib/kernel/bytes.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import { NATIVE_END, nativeRange } from '../../../../lib/kernel/native-range.ts';
import type { ShardOperation } from '../../../core/routing/shard-operation.ts';
import type { Engine } from '../../../core/storage/engine.ts';
import { leaseIdOf, leaseKey, leaseRange } from '../../../core/storage/keys.ts';
import type { ShardAddress } from '../../../core/store/shard-access.ts';
import type { LiveLease } from '../kv-service.ts';
import type { KvReplica, KvShards } from '../kv-shards.ts';
import type { Binding } from '../state/expiry/expiry-commands.ts';
import { readLease } from '../state/expiry/lease-table.ts';

export interface LeaseRead {
  /** The inclusive start of the page. No lease needs to have this id. */
  readonly from: LeaseId;
  /** The exclusive upper bound on lease names. Empty means no bound. */
  readonly end: Uint8Array;
  /** The most records to read. Ended leases count too, so a page can be short or empty. */
  readonly limit: number;
  readonly withBindings: boolean;
  readonly budget?: ReadBudget | undefined;
}

export interface StoredLease extends LiveLease {
  /** Includes stale bindings, whose keys were deleted or written again. */
  readonly bindings: readonly Binding[];
}

interface ShardLeases {
  readonly leases: readonly StoredLease[];
  /** Set if the page or the shard ends before the range does. */
  readonly next: LeaseId | undefined;
}

interface LeaseLeader {
  readonly shards: KvShards;
  readonly engine: Pick<Engine, 'scan' | 'snapshot'>;
}

export const PAGE_BYTES_MAX = 2 ** 20;
/** The memory of a lease or a binding, in addition to its name or key. */
const ITEM_BYTES = 64;
const FIRST: LeaseId = { name: EMPTY, version: 0 };

export const READ_LEASES: ShardOperation<'readLeases', LeaseLeader, LeaseRead, ShardLeases> = {
  name: 'readLeases',
  keyOf: ({ from }) => from.name,
  keysOf: ({ from }) => [withoutSecret(from.name)],
  isWrite: () => false,
  isBudgeted: true,
  run: (leader, request, deadline) => {
    const { shardId, generation, from, end } = request;
    const range = { start: from.name, end: end.length === 0 ? NATIVE_END : end };
    return leader.shards.whenOpen(
      { shardId, generation, range },
      { deadline, wantsEngine: true },
      (replica) => readPage({ ...leader, replica }, request),
    );
  },
  encodeRequest: ({ from, end, limit, withBindings }) => ({
    value: { from, end, limit, withBindings },
  }),
  decodeRequest: ({ from = FIRST, end, limit, withBindings }, { budget }) => {
    if (limit < 1) throw invalid('A page of leases needs a limit');
    return { from, end, limit, withBindings, budget };
  },
  encodeResult: ({ leases, next }) => ({
    case: 'readLeases',
    value: { leases: leases.map((one) => ({ ...one, bindings: [...one.bindings] })), next },
  }),
  decodeResult: (result, { budget }) => {
    if (result.case !== 'readLeases') return undefined;
    const leases = result.value.leases.map(({ id = FIRST, ...rest }) => ({ id, ...rest }));
    budget?.claim(bytesOf(leases));
    return { leases, next: result.value.next };
  },
};

export function bytesOf(leases: readonly StoredLease[]): number {
  return leases
    .flatMap(({ id, bindings }) => [id.name, ...bindings.map(({ key }) => key)])
    .reduce((sum, { length }) => sum + ITEM_BYTES + length, 0);
}

/** Takes the snapshot in the turn in which the read is released. */
async function readPage(
  { shards, engine, replica }: LeaseLeader & { readonly replica: KvReplica },
  { shardId, from, end, limit, withBindings, budget }: LeaseRead & ShardAddress,
): Promise<ShardLeases> {
  budget?.check();
  const names = intersectRanges(nativeRange(replica.meta), { start: from.name, end });
  const range = { start: leaseKey(from), end: leaseRange(names).end };
  const snapshot = engine.snapshot([range]);
  const { entries, hasMore } = await engine
    .scan({ ...range, limit, bytesMax: PAGE_BYTES_MAX, snapshot })
    .finally(() => snapshot.close());
  const leases: StoredLease[] = [];
  let last = from;
  for (const { key, value } of entries) {
    const state = shards.checked(shardId, () => readLease(key, value));
    last = must(leaseIdOf(key), 'The range of leases holds only leases');
    if (state.isEnded) continue;
    const remainingMs = replica.machine.clock.remainingMs(state.deadline);
    const bindings = withBindings ? state.bindings : [];
    leases.push({ id: last, ttlMs: state.ttlMs, remainingMs, bindings });
  }
  budget?.claim(bytesOf(leases));
  if (hasMore) return { leases, next: { ...last, version: last.version + 1 } };
  return { leases, next: equalBytes(names.end, end) ? undefined : { ...FIRST, name: names.end } };
}
