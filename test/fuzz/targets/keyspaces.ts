// The commands of a keyspace, and the transactions inside them.

import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { TxnRequest } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceCommandInit } from '../../../src/lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { EtcdError } from '../../../src/node/features/etcd/etcd-error.ts';
import {
  decodeKeyspaceCommand,
  encodeKeyspaceCommand,
} from '../../../src/node/features/etcd/state/commands.ts';
import { KeyspaceMachine } from '../../../src/node/features/etcd/state/keyspace-machine.ts';
import {
  checkDuplicates,
  parseTransaction,
} from '../../../src/node/features/etcd/state/transaction.ts';
import { stampOf } from '../../../src/node/features/kv/testing/machine-harness.ts';
import { bytesDecoder, refusesWith } from '../decoder.ts';
import type { Target } from '../target.ts';
import { applierOf } from './log-entries.ts';

type Action = KeyspaceCommandInit['action'];

const [key, other] = [utf8('key'), utf8('other')];
const put = { request: { case: 'requestPut', value: { key, value: other, lease: 7n } } } as const;
const PUT = TxnRequest.encode({ success: [put] });
const NESTED = TxnRequest.encode({
  compare: [{ key, rangeEnd: other, target: 3, targetUnion: { case: 'value', value: other } }],
  success: [
    { request: { case: 'requestTxn', value: PUT } },
    { request: { case: 'requestRange', value: { key, revision: 1, sortTarget: 2 } } },
    { request: { case: 'requestDeleteRange', value: { key: other, rangeEnd: Uint8Array.of(0) } } },
  ],
  failure: [{ request: { case: 'requestPut', value: { key, ignoreValue: true } } }],
});
const leases = [{ id: 7n, ttlSeconds: 2 }];
const settings = { id: 1n, quotaBytes: 2 ** 20 };
const SERVING: readonly Action[] = [
  { case: 'create', value: settings },
  { case: 'grant', value: { id: 7n, ttlSeconds: 2 } },
  { case: 'txn', value: PUT },
  { case: 'txn', value: NESTED },
];
const LOADING: readonly Action[] = [
  { case: 'create', value: { ...settings, source: 's', revision: 9 } },
];
const kvs = [{ key, createRevision: 2, modRevision: 3, version: 2, lease: 7n }];
const ACTIONS: readonly Action[] = [
  ...SERVING,
  { case: 'compact', value: 3 },
  { case: 'trim', value: 3 },
  { case: 'renew', value: 7n },
  { case: 'revoke', value: 7n },
  { case: 'expire', value: { leases } },
  { case: 'configure', value: { quotaBytes: 1 } },
  { case: 'load', value: { source: 's', leases, kvs } },
  { case: 'discard', value: 's' },
  { case: 'open', value: 's' },
  { case: 'delete', value: true },
  { case: 'purge', value: { leases } },
];
const COMMANDS = ACTIONS.map((action) =>
  encodeKeyspaceCommand({ session: stampOf(1, 1), timestamp: 5000, action }),
);

function applied(name: string, known: readonly Action[]): Target {
  const commands = known.map((action) => encodeKeyspaceCommand({ action }));
  return bytesDecoder(name, {
    samples: COMMANDS,
    decode: applierOf(() => new KeyspaceMachine(1, { now: () => 0 }), commands),
    isRejection: () => false,
  });
}

export const KEYSPACES: readonly Target[] = [
  bytesDecoder('keyspace-command', {
    samples: COMMANDS,
    decode: (bytes) => decodeKeyspaceCommand(bytes) ?? EMPTY,
    isRejection: () => false,
  }),
  bytesDecoder('etcd-transaction', {
    samples: [PUT, NESTED],
    decode: (bytes) => {
      const transaction = parseTransaction(TxnRequest.decodeRequest(bytes));
      checkDuplicates(transaction);
      return transaction;
    },
    isRejection: (error) => error instanceof EtcdError || refusesWith('INVALID_ARGUMENT')(error),
  }),
  applied('apply-to-open-keyspace', SERVING),
  applied('apply-to-loading-keyspace', LOADING),
];
