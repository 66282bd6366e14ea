import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchEntry } from '../../../../../lib/api/kv/kv-types.ts';
import { type KeyRange, utf8 } from '../../../../../lib/kernel/bytes.ts';
import { SESSIONS_MAX } from '../../../machine/session-records.ts';
import { contentOf, MachineRig, putOf, stampOf } from '../../testing/machine-harness.ts';
import { commandWriter, KIND } from '../commands.ts';
import { transactionIdOf, writeTransaction } from './transaction.ts';
import { TRANSACTIONS_MAX } from './transaction-table.ts';

const put = (key: string): BatchEntry => ({ type: 'put', key: utf8(key), value: utf8('new') });
const range = (start: string, end: string): KeyRange => ({ start: utf8(start), end: utf8(end) });

/** The commands of a transaction that node 1 coordinates for client 2. */
function transactionOf(number: number) {
  const id = transactionIdOf(stampOf(1, 2 * number));
  const transaction = {
    id,
    acknowledgedBelow: 2 * number,
    primaryKey: utf8('a'),
    startedAt: 0,
    lockTimeoutMs: 1000,
  };
  const step = { transaction, generation: 1 };
  const other = { position: 1, key: utf8('x'), isCheck: false, conditionHeld: true };
  return {
    prepare: (...writes: BatchEntry[]) =>
      ({
        type: 'prepare',
        ...step,
        session: stampOf(1, 2 * number + 1, 2 * number),
        writes,
      }) as const,
    commit: {
      ...({ type: 'commit', ...step, session: stampOf(2, number), versionFloor: 40 } as const),
      writes: [put('a')],
      prepared: [{ ...other, existed: false, version: 0 }],
    },
    lock: (...ranges: readonly KeyRange[]) => ({ type: 'lock-ranges', ...step, ranges }) as const,
    /** `lock-range`, which only release 0.1.0 wrote. */
    lockOne: ({ start, end }: KeyRange) => {
      const writer = commandWriter(KIND.transaction).u8(5);
      writeTransaction(writer, step.transaction);
      return writer.u64(step.generation).bytes(start).bytes(end).finish();
    },
    abort: { type: 'abort', ...step } as const,
    forget: { type: 'forget', ...step } as const,
    resolve: (version: number) => ({ type: 'resolve', ...step, key: utf8('x'), version }) as const,
  };
}

const [FIRST, SECOND] = [transactionOf(1), transactionOf(2)];

test('a lock survives a restart, and blocks writes until it is resolved', async () => {
  const before = new MachineRig();
  await before.turn(putOf('y', 'old', { session: stampOf(3, 1) }), FIRST.prepare(put('x')));
  const rig = await before.reopened();
  const write = putOf('x', 'later', { session: stampOf(3, 2) });
  assert.deepEqual(
    await rig.turn(write, write, SECOND.prepare(put('x'))),
    Array(3).fill({ type: 'locked' }),
  );
  await rig.one(FIRST.resolve(41));
  assert.deepEqual(await rig.one(write), {
    type: 'written',
    applied: true,
    existed: true,
    version: 42,
  });
});

test('a late duplicate of a prepare takes no lock again', async () => {
  const rig = new MachineRig();
  const results = await rig.turn(
    FIRST.prepare(put('x')),
    FIRST.resolve(41),
    FIRST.prepare(put('x')),
  );
  assert.deepEqual(results[2], { type: 'prepared-before' });
  assert.deepEqual(rig.machine.transactions.allLocks(), []);
});

test('a prepare with a failed condition takes no lock', async () => {
  const rig = new MachineRig();
  await rig.one(
    FIRST.prepare(put('x'), { type: 'delete', key: utf8('y'), precondition: { type: 'present' } }),
  );
  assert.deepEqual(rig.machine.transactions.allLocks(), []);
});

test('the first of commit and abort decides, also after a restart', async () => {
  const before = new MachineRig();
  const [committed] = await before.turn(FIRST.commit, SECOND.abort);
  assert.equal(committed?.type, 'committed');
  const rig = await before.reopened();
  const [outcome, duplicate, late] = await rig.turn(FIRST.abort, FIRST.commit, SECOND.commit);
  assert.deepEqual(outcome, { type: 'outcome', version: 41 });
  assert.deepEqual(duplicate, { ...committed, type: 'batch-written' });
  assert.equal(late?.type, 'aborted');
});

test("an abort outlasts the eviction of the coordinator's session", async () => {
  const rig = new MachineRig();
  await rig.one(FIRST.abort);
  for (let client = 10; client < 10 + SESSIONS_MAX; client += 1) {
    await rig.one(putOf('k', '', { session: stampOf(client, 1) }));
  }
  const late = await rig.one({ ...FIRST.commit, session: stampOf(1000, 1) });
  assert.equal(late.type, 'aborted');
});

test('aborts do not accumulate in the primary', async () => {
  const rig = new MachineRig();
  const sizeAfter = async (number: number) => {
    await rig.one(transactionOf(number).abort);
    return (await contentOf(rig.engine)).join().length;
  };
  assert.equal(await sizeAfter(1), await sizeAfter(2));
});

test('the stored state does not depend on when a replica flushes', async () => {
  const commands = [
    FIRST.prepare(put('x')),
    SECOND.commit,
    FIRST.resolve(0),
    SECOND.forget,
    transactionOf(3).prepare(put('z')),
    transactionOf(4).commit,
  ];
  const [eager, lazy] = [new MachineRig(), new MachineRig()];
  for (const command of commands) await eager.one(command);
  await lazy.turn(...commands);
  assert.deepEqual(await contentOf(eager.engine), await contentOf(lazy.engine));
});

test('ranges are locked together or not at all, also if they overlap', async () => {
  const before = new MachineRig();
  await before.turn(FIRST.lock(range('d', 'f'), range('b', 'e'), range('h', '')));
  const rig = await before.reopened();
  const lockedKeys = () =>
    [...'abcdefghi'].filter((key) => rig.machine.transactions.isLocked(utf8(key))).join('');
  const second = SECOND.lock(range('a', 'b'), range('g', 'i'));
  assert.equal((await rig.one(second)).type, 'locked');
  assert.equal(lockedKeys(), 'bcdehi');
  await rig.turn(FIRST.resolve(0), second);
  assert.equal(lockedKeys(), 'agh');
});

test('the command of release 0.1.0 keeps its limit of 256 range locks', async () => {
  const rig = new MachineRig();
  const ranges = Array.from({ length: 256 }, (_, at) => range(`b${at}/`, `b${at}0`));
  const last = range('c', 'd');
  const results = await rig.turn(FIRST.lock(...ranges), SECOND.lockOne(last), SECOND.lock(last));
  assert.deepEqual(
    results.map(({ type }) => type),
    ['done', 'transactions-full', 'done'],
  );
});

test('a shard with too many locks takes more only after a resolve', async () => {
  const rig = new MachineRig();
  const prepare = (number: number) => transactionOf(number).prepare(put(`key${number}`));
  await rig.turn(...Array.from({ length: TRANSACTIONS_MAX }, (_, at) => prepare(at + 1)));
  const extra = prepare(TRANSACTIONS_MAX + 1);
  const [rejected, , accepted] = await rig.turn(extra, FIRST.resolve(0), extra);
  assert.deepEqual([rejected?.type, accepted?.type], ['transactions-full', 'prepared']);
});
