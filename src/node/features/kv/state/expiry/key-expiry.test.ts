import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, rangeContains, utf8 } from '../../../../../lib/kernel/bytes.ts';
import { SeededRandom } from '../../../../../lib/kernel/random.ts';
import { leaseIdOf, leaseKey, leaseRange, timerKey } from '../../../../core/storage/keys.ts';
import { ShardClock } from '../../../machine/shard-clock.ts';
import { batchOf, MachineRig, putOf, stampOf } from '../../testing/machine-harness.ts';
import { encodeShardCommand, type ShardCommand } from '../shard-command.ts';
import { NOT_COMMITTED, transactionIdOf } from '../transactions/transaction.ts';
import { withTimestamp } from './timestamped-command.ts';

const key = utf8('k');
const generation = 1;
const at = (stamp: number, command: ShardCommand) =>
  withTimestamp(stamp, encodeShardCommand(command));
const put = batchOf(stampOf(1, 1), { type: 'put', key, value: key, ttlMs: 100 });
const expire = { type: 'expire', generation, keys: [key, key] } as const;
const expired = (keys: number) => ({ type: 'expired', keys });

test('a key expires once a stamp is past its deadline, also after a restart', async () => {
  const first = new MachineRig();
  await first.one(at(1000, put));
  const rig = await first.reopened();
  assert.deepEqual(await rig.turn(at(1100, expire), at(1101, expire)), [expired(0), expired(1)]);
  assert.equal(rig.machine.counters.keys, 0);
  assert.equal(rig.engine.get(timerKey(key)), undefined);
});

test('a put without a TTL on the fast path removes the timer', async () => {
  const rig = new MachineRig();
  await rig.one(at(1000, put));
  await rig.one(putOf('k', 'kept', { session: stampOf(1, 2) }));
  assert.equal(rig.engine.get(timerKey(key)), undefined);
  assert.deepEqual(await rig.one(at(5000, expire)), expired(0));
});

test('a locked key expires only after its transaction', async () => {
  const rig = new MachineRig();
  const transaction = {
    id: transactionIdOf(stampOf(2, 1)),
    acknowledgedBelow: 0,
    primaryKey: utf8('other'),
    startedAt: 0,
    lockTimeoutMs: 1000,
  };
  const writes = [{ type: 'check', key, precondition: { type: 'present' } }] as const;
  await rig.turn(at(1000, put), {
    type: 'prepare',
    generation,
    session: stampOf(2, 2),
    transaction,
    writes,
  });
  assert.deepEqual(await rig.one(at(2000, expire)), expired(0));
  assert.equal(rig.machine.timers.takeChanges()?.at(-1)?.deadline, 2100);
  await rig.one({ type: 'resolve', generation, transaction, key, version: NOT_COMMITTED });
  assert.deepEqual(await rig.one(at(2001, expire)), expired(1));
});

test('a leader advances the clock from when it applied the last stamp, and ignores its own', () => {
  let now = 500;
  const clock = new ShardClock({ now: () => now });
  clock.advance(9000);
  now += 40;
  assert.equal(clock.leaderTime(7), 9040);
  now += 30;
  clock.advance(9040);
  assert.equal(clock.leaderTime(7), 9070);
  assert.equal(clock.leaderTime(8), 9040);
});

test('a lease is stored in the range of the shard that holds its name', () => {
  const random = new SeededRandom(1);
  const name = () =>
    Uint8Array.from({ length: 1 + random.below(3) }, () => [0, 1, 0xff][random.below(3)] ?? 0);
  for (let round = 0; round < 5000; round += 1) {
    const id = { name: name(), version: random.below(2) === 0 ? 1 : 2 ** 52 };
    const range = {
      start: random.below(4) === 0 ? EMPTY : name(),
      end: random.below(4) === 0 ? EMPTY : name(),
    };
    assert.equal(rangeContains(leaseRange(range), leaseKey(id)), rangeContains(range, id.name));
    assert.deepEqual(leaseIdOf(leaseKey(id)), id);
  }
});
