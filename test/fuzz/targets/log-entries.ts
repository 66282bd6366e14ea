// Fuzzes Raft log entries and their results. A follower accepts entries as the leader sends them,
// so a state machine that throws on one would crash every replica in turn.

import { encodeEntries } from '../../../src/lib/backup/api/entries.ts';
import { AssertionError } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { finish } from '../../../src/lib/kernel/steps.ts';
import type { ConfChange } from '../../../src/node/core/shard/conf-change.ts';
import { decodeConfChange, encodeConfChange } from '../../../src/node/core/shard/conf-change.ts';
import { decodeEntryBatch, encodeEntryBatch } from '../../../src/node/core/shard/entry-batch.ts';
import {
  decodeHashCommand,
  decodeHashResult,
  encodeHashCommand,
  encodeHashResult,
  HASH_BYTES,
} from '../../../src/node/core/shard/hash-commands.ts';
import type { StateMachine } from '../../../src/node/core/shard/model/state-machine.ts';
import type { Command } from '../../../src/node/features/kv/state/commands.ts';
import { decodeCommand, encodeCommand } from '../../../src/node/features/kv/state/commands.ts';
import { KvMachine } from '../../../src/node/features/kv/state/kv-machine.ts';
import { decodeLoad } from '../../../src/node/features/kv/state/restore/loaded-entries.ts';
import {
  decodeRestoreCommand,
  encodeRestoreCommand,
} from '../../../src/node/features/kv/state/restore/restore-commands.ts';
import type { CommandResult } from '../../../src/node/features/kv/state/results.ts';
import {
  decodeRemoteResult,
  decodeResult,
  encodeResult,
} from '../../../src/node/features/kv/state/results.ts';
import { decodeShardCommand } from '../../../src/node/features/kv/state/shard-command.ts';
import { transactionIdOf } from '../../../src/node/features/kv/state/transactions/transaction.ts';
import {
  decodeTransactionCommand,
  encodeTransactionCommand,
  type TransactionCommand,
} from '../../../src/node/features/kv/state/transactions/transaction-commands.ts';
import type { Command as ProphetCommand } from '../../../src/node/prophet/state/commands.ts';
import * as prophet from '../../../src/node/prophet/state/commands.ts';
import { ProphetMachine } from '../../../src/node/prophet/state/prophet-machine.ts';
import { bytesDecoder, isDecodeError } from '../decoder.ts';
import type { Target } from '../target.ts';
import { EPOCH, MapBatch, META, POLICY_CHANGES, STORE } from './sample-values.ts';

const session = { clientId: new Uint8Array(16).fill(1), sequence: 7, acknowledgedBelow: 5 };
const header = { generation: EPOCH.generation, session };

const WRITES: readonly Command[] = [
  { type: 'put', ...header, key: utf8('key'), value: utf8('value') },
  {
    type: 'put',
    ...header,
    precondition: { type: 'version', version: 3 },
    key: utf8('k'),
    value: utf8(''),
  },
  { type: 'delete', ...header, precondition: { type: 'present' }, key: utf8('key') },
  {
    type: 'batch',
    ...header,
    writes: [
      { type: 'put', key: utf8('a'), value: utf8('1') },
      { type: 'delete', key: utf8('b'), precondition: { type: 'version', version: 3 } },
    ],
  },
  ...(
    [
      [
        { type: 'increment', key: utf8('a'), by: -5n, ttlMs: 9 },
        { type: 'put', key: utf8('key'), value: utf8('value'), keepTtl: true },
        { type: 'delete', key: utf8('b'), sweep: { boundVersion: 3, isExpired: true } },
      ],
      [{ type: 'touch', key: utf8('key'), ttlMs: 9, padding: 4 }],
    ] as const
  ).map((writes, at): Command => {
    return { type: 'batch', ...header, session: { ...session, sequence: 10 + at }, writes };
  }),
];
const transaction = {
  id: transactionIdOf({ ...session, sequence: 9 }),
  primaryKey: utf8('key'),
  acknowledgedBelow: 5,
  startedAt: 1000,
  lockTimeoutMs: 1000,
};
const step = { transaction, generation: EPOCH.generation };
const held = { conditionHeld: true, existed: true, version: 2 };

const TRANSACTION_STEPS: readonly Uint8Array[] = (
  [
    {
      type: 'prepare',
      ...step,
      session: { ...session, sequence: 8 },
      writes: [
        { type: 'put', key: utf8('l'), value: utf8('value') },
        { type: 'increment', key: utf8('lm'), by: 1n },
        { type: 'check', key: utf8('ll'), precondition: { type: 'absent' } },
      ],
    },
    {
      type: 'commit',
      ...step,
      session,
      versionFloor: 4,
      writes: [{ type: 'delete', key: utf8('key') }],
      prepared: [
        { position: 1, key: utf8('l'), isCheck: false, ...held },
        { position: 2, key: utf8('lm'), isCheck: false, ...held, value: 1n },
      ],
    },
    { type: 'lock-ranges', ...step, ranges: [{ start: utf8('k'), end: utf8('n') }] },
    { type: 'abort', ...step },
    { type: 'resolve', ...step, key: utf8('l'), version: 5 },
    { type: 'forget', ...step },
  ] satisfies TransactionCommand[]
).map(encodeTransactionCommand);

const SPLIT: Command = {
  type: 'split',
  epoch: EPOCH,
  parts: [{ end: utf8('m'), shardId: 9, replicaIds: [10, 11, 12], sizeBytes: 100, keys: 3 }],
};
const LOAD = encodeEntries(
  ['key', 'key2'].map((key) => ({ key: utf8(key), value: utf8('value') })),
);
const restore = { generation: EPOCH.generation, backupId: 'backup' };
const BEGIN = encodeRestoreCommand({ action: 'begin', ...restore, versionFloor: 2 ** 47 });
const RESTORE = [
  BEGIN,
  encodeRestoreCommand({ action: 'load', ...restore, entries: LOAD }),
  encodeRestoreCommand({ action: 'finish', ...restore }),
  encodeRestoreCommand({ action: 'abort', ...restore }),
];
const CHANGES: readonly ConfChange[] = [
  { type: 'add-learner', epoch: EPOCH, replicaId: 20, storeId: 4 },
  { type: 'promote', epoch: EPOCH, replicaId: 20 },
];
const RESULTS: readonly CommandResult[] = [
  { type: 'written', applied: true, existed: false, version: 8 },
  { type: 'session-expired', floor: new Uint8Array(16).fill(2) },
  { type: 'split-done' },
  { type: 'value-grown' },
  { type: 'lease-ended', isExpired: true, bindings: [{ key: utf8('key'), version: 2 }] },
  {
    type: 'batch-written',
    applied: false,
    results: [
      { conditionHeld: true, existed: false, version: 0 },
      { conditionHeld: false, existed: true, version: 8 },
      { ...held, value: -7n },
      { ...held, failure: 'overflow' },
    ],
  },
];
const PROPHET: readonly ProphetCommand[] = [
  { type: 'put-config', clusterId: 'cluster', maxReplicas: 3 },
  { type: 'register-store', store: STORE, incarnation: 2, nonce: new Uint8Array(16).fill(3) },
  { type: 'bootstrap', storeIds: [1], splitKeys: [utf8('m')] },
  { type: 'put-shards', shards: [META] },
  { type: 'set-store-state', storeId: 1, state: 'draining' },
  { type: 'extend-ids', count: 100 },
  { type: 'claim-member', name: 'node0', nonce: new Uint8Array(16).fill(4) },
  {
    type: 'recover',
    clusterId: 'cluster-recovered-1',
    nextId: 900,
    lostStoreIds: [2, 3],
    goneShardIds: [9],
    storesLeft: [{ id: 1, name: 'node0', nonce: new Uint8Array(16).fill(4) }],
    prophetMembers: [{ name: 'node0', nonce: new Uint8Array(16).fill(4) }],
  },
  ...POLICY_CHANGES.map((request) => ({ type: 'change-policy', ...request }) as const),
];

export const LOG_ENTRIES: readonly Target[] = [
  bytesDecoder('command', {
    samples: [...WRITES, SPLIT].map(encodeCommand),
    decode: decodeCommand,
    encode: encodeCommand,
    isRejection: isDecodeError,
  }),
  bytesDecoder('entry-batch', {
    samples: [
      encodeEntryBatch(WRITES.map(encodeCommand)),
      encodeEntryBatch([utf8(''), utf8('one')]),
    ],
    decode: decodeEntryBatch,
    encode: encodeEntryBatch,
    isRejection: isDecodeError,
  }),
  bytesDecoder('membership-change', {
    samples: CHANGES.map(encodeConfChange),
    decode: decodeConfChange,
    encode: encodeConfChange,
    isRejection: isDecodeError,
  }),
  bytesDecoder('hash-command', {
    samples: [
      encodeHashCommand({ type: 'compute-hash' }),
      encodeHashCommand({ type: 'verify-hash', index: 9, hash: new Uint8Array(HASH_BYTES) }),
    ],
    decode: decodeHashCommand,
    encode: encodeHashCommand,
    isRejection: isDecodeError,
  }),
  bytesDecoder('restore-command', {
    samples: RESTORE,
    decode: decodeRestoreCommand,
    encode: encodeRestoreCommand,
    isRejection: isDecodeError,
  }),
  bytesDecoder('restore-load', {
    samples: [LOAD],
    decode: decodeLoad,
    encode: encodeEntries,
    isRejection: isDecodeError,
  }),
  bytesDecoder('applied-restore-command', {
    samples: RESTORE,
    decode: applierOf(() => new KvMachine(META.id, () => META), [BEGIN]),
    isRejection: () => false,
  }),
  bytesDecoder('transaction-command', {
    samples: TRANSACTION_STEPS,
    // The limit of an old `lock-range` has no encoding.
    decode: (bytes): TransactionCommand => ({
      ...decodeTransactionCommand(bytes),
      ...{ locksMax: 0 },
    }),
    encode: encodeTransactionCommand,
    isRejection: isDecodeError,
  }),
  bytesDecoder('shard-command', {
    samples: [...TRANSACTION_STEPS, ...WRITES.map(encodeCommand)],
    decode: decodeShardCommand,
    isRejection: isDecodeError,
  }),
  bytesDecoder('applied-transaction-command', {
    samples: TRANSACTION_STEPS,
    decode: applierOf(() => new KvMachine(META.id, () => META), TRANSACTION_STEPS.slice(0, 1)),
    isRejection: () => false,
  }),
  bytesDecoder('remote-result', {
    samples: [
      ...RESULTS.map(encodeResult),
      encodeResult({ type: 'prepared', results: [held], lastVersion: 3 }),
      encodeResult({ type: 'committed', applied: true, results: [held, { ...held, version: 9 }] }),
      encodeResult({ type: 'resolved', start: utf8('a'), end: utf8('b') }),
    ],
    decode: decodeRemoteResult,
    isRejection: isDecodeError,
  }),
  bytesDecoder('hash-result', {
    samples: [encodeHashResult(9)],
    decode: decodeHashResult,
    encode: encodeHashResult,
    isRejection: isDecodeError,
  }),
  bytesDecoder('command-result', {
    samples: RESULTS.map(encodeResult),
    decode: decodeResult,
    encode: encodeResult,
    // These results are created or checksummed locally, so garbage is a bug.
    isRejection: (error) => isDecodeError(error) || error instanceof AssertionError,
  }),
  bytesDecoder('prophet-command', {
    samples: PROPHET.map(prophet.encodeCommand),
    decode: prophet.decodeCommand,
    encode: prophet.encodeCommand,
    isRejection: isDecodeError,
  }),
  bytesDecoder('prophet-result', {
    samples: [prophet.encodeResult({ type: 'done', value: 7 })],
    decode: prophet.decodeResult,
    // A rejected command decodes to its error.
    isRejection: (error) => isDecodeError(error) || error instanceof MatrixError,
  }),
  bytesDecoder('applied-command', {
    samples: WRITES.map(encodeCommand),
    decode: applierOf(() => new KvMachine(META.id, () => META), WRITES.map(encodeCommand)),
    isRejection: () => false,
  }),
  bytesDecoder('applied-prophet-command', {
    samples: PROPHET.map(prophet.encodeCommand),
    decode: applierOf(() => new ProphetMachine(), PROPHET.map(prophet.encodeCommand)),
    isRejection: () => false,
  }),
];

/** Applies the known commands, then the fuzzed command, then the known commands again. */
export function applierOf(
  open: () => StateMachine,
  known: readonly Uint8Array[],
): (command: Uint8Array) => Uint8Array {
  return (command) => {
    const machine = open();
    const batch = new MapBatch();
    let index = 0;
    let answer = new Uint8Array();
    for (const each of [...known, command, ...known]) {
      index += 1;
      const result = machine.apply({ term: 1, index }, each, batch);
      answer = Uint8Array.from(result instanceof Uint8Array ? result : finish(result));
      machine.flush(batch);
    }
    return answer;
  };
}
