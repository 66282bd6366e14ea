// Generates the key-value requests of the keyspace workload. Every put has a value of its own.

import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import {
  Compare_CompareResult,
  Compare_CompareTarget,
  type CompareInit,
  type RequestOpInit,
  TxnRequest,
  type TxnRequestInit,
} from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { pick } from '../watches/node-calls.ts';
import { recode } from './etcd-calls.ts';
import type { KeyspaceHistory } from './keyspace-history.ts';

export interface RequestSource {
  readonly random: Random;
  readonly history: KeyspaceHistory;
  /** Some values are so large that ranges and watches need several pages. */
  readonly hasLargeValues: boolean;
}

const KEYS = 8;
const LARGE_VALUE_BYTES = 600_000;
const RECENT_LEASES = 3;

export const ALL_KEYS = { key: keyAt(0), rangeEnd: keyAt(KEYS) };

/** A single operation is a transaction without comparisons. */
export function drawRequest(source: RequestSource): { request: TxnRequest; reads: number[] } {
  const { random, history, hasLargeValues } = source;
  const reads: number[] = [];
  let mayBeLarge = hasLargeValues && chance(random, 1, 25);

  const operation = (from: number, until: number): RequestOpInit => {
    const prevKv = chance(random, 1, 2);
    const kind = random.below(10);
    if (kind < 2)
      return { request: { case: 'requestDeleteRange', value: { ...span(from, until), prevKv } } };
    if (kind < 6) {
      const id = drawValue(random);
      const value = mayBeLarge ? Buffer.concat([id], LARGE_VALUE_BYTES) : id;
      mayBeLarge = false;
      const recent = [...history.leases.keys()].slice(-RECENT_LEASES);
      const lease = recent.length > 0 && chance(random, 1, 5) ? pick(random, recent) : 0n;
      const key = keyAt(between(random, from, until - 1));
      return { request: { case: 'requestPut', value: { key, value, lease, prevKv } } };
    }
    const revision = chance(random, 1, 2) ? 0 : drawRevision(source);
    if (revision > 0) reads.push(revision);
    const page = { revision, limit: random.below(4), countOnly: chance(random, 1, 8) };
    return { request: { case: 'requestRange', value: { ...drawSpan(random), ...page } } };
  };
  const span = (from: number, until: number) => drawSpan(random, { from, until });

  // Each operation of a branch writes in a part of its own, because no key may be written twice.
  const branch = (from: number, until: number): RequestOpInit[] => {
    const middle = between(random, from, until);
    const parts = [[from, middle] as const, [middle, until] as const].filter(([a, b]) => a < b);
    return (chance(random, 1, 2) ? parts : parts.reverse()).map((part) => {
      if (!chance(random, 1, 5)) return operation(...part);
      return { request: { case: 'requestTxn', value: TxnRequest.encode(conditional(...part)) } };
    });
  };
  const conditional = (from: number, until: number): TxnRequestInit => ({
    compare: Array.from({ length: between(random, 1, 2) }, () => drawCompare(source)),
    success: branch(from, until),
    failure: branch(from, until),
  });

  const init = chance(random, 1, 2) ? { success: [operation(0, KEYS)] } : conditional(0, KEYS);
  return { request: recode(TxnRequest, init), reads };
}

/** A put or a delete of one key, which may be conditional as in Kubernetes. */
export function drawSmallWrite(source: Omit<RequestSource, 'hasLargeValues'>): TxnRequest {
  const { random, history } = source;
  const number = random.below(KEYS);
  const key = keyAt(number);
  const request = chance(random, 1, 5)
    ? { case: 'requestDeleteRange', value: { key } }
    : { case: 'requestPut', value: { key, value: drawValue(random) } };
  if (chance(random, 1, 2)) return recode(TxnRequest, { success: [{ request }] });
  const value = history.states.at(-1)?.get(`k${number}`)?.modRevision ?? 0;
  const targetUnion = { case: 'modRevision', value };
  return recode(TxnRequest, {
    compare: [{ key, target: Compare_CompareTarget.MOD, targetUnion }],
    success: [{ request }],
    failure: [{ request: { case: 'requestRange', value: { key } } }],
  });
}

/** One key, or several. */
export function drawSpan(
  random: Random,
  { from, until } = { from: 0, until: KEYS },
): { key: Uint8Array; rangeEnd?: Uint8Array } {
  const first = between(random, from, until - 1);
  if (chance(random, 1, 3)) return { key: keyAt(first) };
  return { key: keyAt(first), rangeEnd: keyAt(between(random, first + 1, until)) };
}

/** Close to the newest or to the compacted revision, on either side. */
export function drawRevision({ random, history }: Omit<RequestSource, 'hasLargeValues'>): number {
  const { revision, compacted } = history.floor;
  const near = chance(random, 1, 2) ? revision - between(random, -3, 20) : compacted;
  return Math.max(1, near + pick(random, [-1, 0, 0, 1]));
}

/** Compares with what the clients know, so that both branches run. */
function drawCompare({ random, history }: RequestSource): CompareInit {
  const number = random.below(KEYS);
  const kv = history.states.at(-1)?.get(`k${number}`);
  const { VERSION, CREATE, MOD, VALUE } = Compare_CompareTarget;
  const operand = pick<CompareInit>(random, [
    { target: VERSION, targetUnion: { case: 'version', value: kv?.version ?? 0 } },
    { target: CREATE, targetUnion: { case: 'createRevision', value: kv?.createRevision ?? 0 } },
    { target: MOD, targetUnion: { case: 'modRevision', value: kv?.modRevision ?? 0 } },
    { target: VALUE, targetUnion: { case: 'value', value: (kv?.value ?? utf8('v')).slice(0, 16) } },
  ]);
  const { EQUAL, NOT_EQUAL } = Compare_CompareResult;
  return { ...operand, key: keyAt(number), result: chance(random, 3, 4) ? EQUAL : NOT_EQUAL };
}

function drawValue(random: Random): Uint8Array {
  return utf8(`v${random.below(2 ** 32).toString(36)}`);
}

function keyAt(number: number): Uint8Array {
  return utf8(`k${number}`);
}
