// Fuzzes the commands of expiry, leases and histories, and the ids and tokens that clients send.

import { formatLeaseId, parseLeaseId } from '../../../src/lib/api/kv/lease-id.ts';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { WatchRequest, WatchResponse } from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { fromWatchRequest, fromWatchResponse } from '../../../src/lib/wire/protobuf/watch-codec.ts';
import {
  decodeExpiryCommand,
  type ExpiryCommand,
  encodeExpiryCommand,
} from '../../../src/node/features/kv/state/expiry/expiry-commands.ts';
import { withTimestamp } from '../../../src/node/features/kv/state/expiry/timestamped-command.ts';
import {
  decodeHistoryCommand,
  encodeHistoryCommand,
  type HistoryCommand,
} from '../../../src/node/features/kv/state/history/history-commands.ts';
import { KvMachine } from '../../../src/node/features/kv/state/kv-machine.ts';
import { encodeShardCommand } from '../../../src/node/features/kv/state/shard-command.ts';
import { formatToken, parseToken } from '../../../src/node/features/kv/watch/watch-token.ts';
import { bytesDecoder, isDecodeError, refusesWith, textDecoder } from '../decoder.ts';
import type { Target } from '../target.ts';
import { applierOf } from './log-entries.ts';
import { EPOCH, META } from './sample-values.ts';

const { generation } = EPOCH;
const key = utf8('key');
const lease = { name: key, version: 1 };
const session = { clientId: new Uint8Array(16).fill(1), sequence: 7, acknowledgedBelow: 5 };
const scope = { clusterId: 'demo', range: { start: utf8('a'), end: EMPTY } };
const isInvalid = refusesWith('INVALID_ARGUMENT');

const HISTORY: readonly HistoryCommand[] = [
  { type: 'keep-history', generation, key, bytesMax: 100 },
  { type: 'trim-history', generation, key, position: 2 },
  { type: 'stop-history', generation, key, position: 2 },
];
const EXPIRY: readonly ExpiryCommand[] = [
  { type: 'grant', generation, key, ttlMs: 1000 },
  { type: 'expire', generation, keys: [key, utf8('key2')] },
  { type: 'expire', generation, keys: [key], isMarked: true },
  { type: 'expire-lease', generation, lease, isMarked: true },
  { type: 'prune', generation, lease, bindings: [{ key, version: 2 }] },
  ...(['renew', 'expire-lease', 'revoke', 'drop'] as const).map((type) => ({
    type,
    generation,
    lease,
  })),
];
const writes = [
  { type: 'put', key, value: key, ttlMs: 1 },
  { type: 'put', key: utf8('key2'), value: key, lease },
] as const;
const UPDATES = [
  { type: 'touch', key, ttlMs: 5 },
  { type: 'increment', key: utf8('key3'), by: 1n, ttlMs: 5 },
  { type: 'put', key: utf8('key2'), value: key, keepTtl: true },
  { type: 'delete', key: utf8('key2'), sweep: { boundVersion: 2, isExpired: true } },
] as const;
const STAMPED = [
  ...HISTORY.slice(0, 1),
  ...EXPIRY.slice(0, 1),
  { type: 'batch', generation, session, writes } as const,
  ...UPDATES.map((write, at) => {
    const stamp = { ...session, sequence: 8 + at };
    return { type: 'batch', generation, session: stamp, writes: [write] } as const;
  }),
  ...EXPIRY.slice(1),
  ...HISTORY.slice(1),
].map((command, at) => withTimestamp(1000 * at, encodeShardCommand(command)));

export const EXPIRY_AND_WATCH: readonly Target[] = [
  bytesDecoder('expiry-command', {
    samples: EXPIRY.map(encodeExpiryCommand),
    decode: decodeExpiryCommand,
    encode: encodeExpiryCommand,
    isRejection: isDecodeError,
  }),
  bytesDecoder('history-command', {
    samples: HISTORY.map(encodeHistoryCommand),
    decode: decodeHistoryCommand,
    encode: encodeHistoryCommand,
    isRejection: isDecodeError,
  }),
  bytesDecoder('applied-stamped-command', {
    samples: STAMPED,
    decode: applierOf(() => new KvMachine(META.id, () => META), STAMPED.slice(0, 3)),
    isRejection: () => false,
  }),
  textDecoder('lease-id', {
    samples: [formatLeaseId(lease)],
    decode: parseLeaseId,
    isRejection: isInvalid,
  }),
  textDecoder('watch-token', {
    samples: [
      formatToken(scope, [
        { start: utf8('a'), end: key, position: 3 },
        { start: key, end: EMPTY, position: 9 },
      ]),
    ],
    decode: (token) => parseToken(scope, token),
    isRejection: isInvalid,
  }),
  bytesDecoder('watch-request', {
    samples: [WatchRequest.encode({ start: key, end: key, token: 'token', initial: true })],
    decode: (bytes) => fromWatchRequest(WatchRequest.decode(bytes)),
    isRejection: isInvalid,
  }),
  bytesDecoder('watch-response', {
    samples: [WatchResponse.encode({ events: [{ key, value: key, version: 3 }], token: 'token' })],
    decode: (bytes) => fromWatchResponse(WatchResponse.decode(bytes)),
    isRejection: isInvalid,
  }),
];
