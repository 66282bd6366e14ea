// Writes the commands of one transaction to the logs by hand, in legal and in illegal orders.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { CLIENT_ID_BYTES } from '../../../src/lib/kernel/write-session.ts';
import { encodeEntryBatch } from '../../../src/node/core/shard/entry-batch.ts';
import { putEntries } from '../../../src/node/core/shard/log-store.ts';
import { writeFirstState } from '../../../src/node/core/shard/split-apply.ts';
import { OverlayBatch } from '../../../src/node/core/storage/overlay-batch.ts';
import { MemoryEngine } from '../../../src/node/core/storage/testing/memory-engine.ts';
import {
  NOT_COMMITTED,
  transactionIdOf,
} from '../../../src/node/features/kv/state/transactions/transaction.ts';
import {
  encodeTransactionCommand,
  type TransactionCommand,
} from '../../../src/node/features/kv/state/transactions/transaction-commands.ts';
import { shardMeta } from '../../node/replication/hand-made.ts';
import { Invariants } from './invariants.ts';

/** The shards, each named after the only key that it holds. `a` is the primary. */
const SHARDS = { a: { end: 'b' }, b: { start: 'b', end: 'c' }, c: { start: 'c' } };
type Key = keyof typeof SHARDS;
type Step = readonly [Key, ...TransactionCommand[]];

const session = { clientId: new Uint8Array(CLIENT_ID_BYTES), sequence: 1, acknowledgedBelow: 0 };
const transaction = {
  id: transactionIdOf(session),
  acknowledgedBelow: 0,
  primaryKey: utf8('a'),
  startedAt: 0,
  lockTimeoutMs: 1000,
};
const HEADER = { transaction, generation: 1 };
const FOUND = { isCheck: false, conditionHeld: true, existed: false, version: 0 };
const COMMIT: TransactionCommand = {
  type: 'commit',
  ...HEADER,
  session,
  versionFloor: 0,
  writes: [{ type: 'delete', key: utf8('a') }],
  prepared: ['b', 'c'].map((key, at) => ({ ...FOUND, position: at + 1, key: utf8(key) })),
};
const FORGET: TransactionCommand = { type: 'forget', ...HEADER };
const COMMITTED: readonly Step[] = [prepare('b'), prepare('c'), ['a', COMMIT], resolve('b', 7)];

test('accepts a repeated prepare, and an abort after the commit is forgotten', () => {
  const late = resolve('c', NOT_COMMITTED);
  store(...COMMITTED, prepare('b'), resolve('c', 7), ['a', FORGET], prepare('c'), late);
});

test('detects a transaction that is resolved both ways, in either order', () => {
  const drop = resolve('c', NOT_COMMITTED);
  assert.throws(() => store(...COMMITTED, drop), /as committed with version 7 and as aborted/);
  assert.throws(() => store(drop, ...COMMITTED), /as aborted and as committed with version 7/);
});

test('detects a commit of a key that was never locked', () => {
  assert.throws(() => store(prepare('b'), ['a', COMMIT]), /commits without a lock on \W?c/);
});

test('detects a commit record that is forgotten while a lock remains', () => {
  assert.throws(() => store(...COMMITTED, ['a', COMMIT, FORGET]), /before its lock on \W?c/);
});

function prepare(key: Key): Step {
  const writes = [{ type: 'delete', key: utf8(key) }] as const;
  return [key, { type: 'prepare', ...HEADER, session, writes }];
}

function resolve(key: Key, version: number): Step {
  return [key, { type: 'resolve', ...HEADER, key: utf8(key), version }];
}

/** Appends one entry per step to the log of the key's shard. */
function store(...steps: readonly Step[]): void {
  const invariants = new Invariants();
  const write = (change: (batch: OverlayBatch) => void): void => {
    const batch = new OverlayBatch(new MemoryEngine());
    change(batch);
    invariants.written('one', batch.operations());
  };
  const idOf = (key: string): number => Object.keys(SHARDS).indexOf(key) + 1;
  write((batch) => {
    for (const [key, range] of Object.entries(SHARDS)) {
      writeFirstState(batch, shardMeta(idOf(key), [`1${idOf(key)}@1`], range), 10 + idOf(key));
    }
  });
  for (const [at, [key, ...commands]] of steps.entries()) {
    const encoded = commands.map(encodeTransactionCommand);
    const data = encoded.length === 1 ? Buffer.concat(encoded) : encodeEntryBatch(encoded);
    const entries = [{ term: 6, index: 6 + at, kind: 'normal' as const, data }];
    write((batch) => putEntries(batch, idOf(key), { entries, lastOnDisk: 5 }));
  }
}
