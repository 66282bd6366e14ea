// The shard operations of consistent reads.

import { invalid } from '../../../../lib/kernel/errors.ts';
import type { HoldOwner } from '../../../../lib/wire/gen/matrixkv/v1/reads_pb.ts';
import {
  checkedScan,
  fromGetResponse,
  fromScanResponse,
  toGetResponse,
  toScanResponse,
} from '../../../../lib/wire/protobuf/kv-codec.ts';
import { checkedKey, type ShardOperation } from '../../../core/routing/shard-operation.ts';
import { claimPage } from '../keys/item-pages.ts';
import type { PriorityClock } from '../transactions/priority-clock.ts';
import {
  type Collect,
  type Collected,
  type Collector,
  type Confirm,
  claimValues,
  NO_PAGE,
  routingKeyOf,
} from './collector.ts';
import type { Holds } from './holds.ts';
import { firstKeyOf } from './selection.ts';

export interface ReadLeader {
  readonly priority: PriorityClock;
  readonly collector: Collector;
  readonly holds: Holds;
}

export const COLLECT: ShardOperation<
  'collect',
  ReadLeader,
  Collect & { readonly time: number },
  Collected
> = {
  name: 'collect',
  keyOf: routingKeyOf,
  // Report only one key as a load sample, because a hot shard is not split within a sample.
  keysOf: ({ keys, scan, time }) => [keys[time % keys.length] ?? firstKeyOf({ keys, range: scan })],
  isWrite: () => false,
  isBudgeted: true,
  run: ({ collector }, request, deadline) => collector.collect(request, deadline),
  encodeRequest: (value) => ({ value }),
  decodeRequest: (request, { budget, leader }) => {
    for (const key of request.keys) checkedKey(key);
    if (request.scan !== undefined) checkedScan(request.scan);
    leader.priority.observe(request.time);
    return { ...request, budget };
  },
  encodeResult: (found) => ({
    case: 'collect',
    value: { ...found, values: found.values.map(toGetResponse), page: toScanResponse(found.page) },
  }),
  decodeResult: (result, { budget }) => {
    if (result.case !== 'collect') return undefined;
    const { values, page } = result.value;
    return {
      ...result.value,
      values: claimValues(values.map(fromGetResponse), budget),
      page: page === undefined ? NO_PAGE : claimPage(fromScanResponse(page), budget),
    };
  },
};

export const CONFIRM: ShardOperation<'confirmMark', ReadLeader, Confirm, boolean> = {
  name: 'confirmMark',
  keyOf: firstKeyOf,
  isWrite: () => false,
  run: ({ collector }, request, deadline) => collector.confirm(request, deadline),
  encodeRequest: (value) => ({ value }),
  decodeRequest: ({ mark, keys, range }) => {
    if (mark === undefined) throw invalid('A confirmation needs a mark');
    return { mark, keys, range };
  },
  encodeResult: (value) => ({ case: 'confirmMark', value }),
  decodeResult: (result) => (result.case === 'confirmMark' ? result.value : undefined),
};

export const RELEASE: ShardOperation<
  'releaseHolds',
  ReadLeader,
  { readonly key: Uint8Array; readonly owner: HoldOwner },
  boolean
> = {
  name: 'releaseHolds',
  keyOf: ({ key }) => key,
  isWrite: () => false,
  run: ({ holds }, { shardId, owner }) => {
    holds.release(shardId, owner);
    return Promise.resolve(true);
  },
  encodeRequest: (value) => ({ value }),
  decodeRequest: ({ key, owner }) => {
    if (owner === undefined) throw invalid('A release needs an owner');
    return { key, owner };
  },
  encodeResult: (value) => ({ case: 'releaseHolds', value }),
  decodeResult: (result) => (result.case === 'releaseHolds' ? result.value : undefined),
};

export const READ_OPERATIONS = [COLLECT, CONFIRM, RELEASE];
