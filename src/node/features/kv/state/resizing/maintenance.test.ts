// The state machine's side of recounts, range deletes and merges.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../../../lib/kernel/bytes.ts';
import { SeededRandom } from '../../../../../lib/kernel/random.ts';
import { OverlayBatch } from '../../../../core/storage/overlay-batch.ts';
import { MemoryEngine } from '../../../../core/storage/testing/memory-engine.ts';
import { SESSIONS_MAX } from '../../../machine/session-records.ts';
import { SessionTable } from '../../../machine/sessions.ts';
import { deleteOf, MachineRig, putOf, stampOf } from '../../testing/machine-harness.ts';

const ADDRESS = { generation: 1, key: EMPTY };
const call = (sequence: number) => ({ session: stampOf(1, sequence) });

test('a recount is exact although deletes took the estimate below zero meanwhile', async () => {
  const rig = new MachineRig();
  await rig.turn(putOf('a', '1', call(1)), putOf('b', '22', call(2)));
  rig.machine.shrinkTo(rig.meta, { keys: 0, sizeBytes: 0 });
  await rig.turn({ type: 'start-count', ...ADDRESS }, deleteOf('a', call(3)));
  const restarted = await rig.reopened();
  assert.equal(restarted.machine.exactKeys, undefined);
  const finish = {
    type: 'finish-count',
    ...ADDRESS,
    correction: { keys: 2, sizeBytes: 5 },
  } as const;
  await restarted.turn(finish, finish);
  assert.deepEqual([restarted.machine.exactKeys, restarted.machine.counters.sizeBytes], [1, 3]);
});

test("a range delete ignores the leader's sizes if the shard has changed since", async () => {
  const rig = new MachineRig();
  await rig.turn(putOf('a', '1', call(1)), putOf('b', '1', call(2)), putOf('c', '1', call(3)));
  const { lastVersion } = rig.machine.counters;
  await rig.turn(putOf('a', 'longer', call(4)), deleteOf('b', call(5)));
  const writes = ['a', 'b'].map((key) => ({
    type: 'delete' as const,
    key: utf8(key),
    valueBytes: 1,
    hasTimer: false,
  }));
  const result = await rig.one({
    type: 'delete-keys',
    ...ADDRESS,
    ...call(6),
    next: EMPTY,
    lastVersion,
    writes,
  });
  assert.partialDeepStrictEqual(result, { type: 'deleted', keys: 1 });
  assert.partialDeepStrictEqual(rig.machine.counters, { keys: 1, sizeBytes: 2 });
});

test('after a merge, no request that either shard has applied counts as new', () => {
  for (let seed = 1; seed <= 30; seed += 1) {
    const random = new SeededRandom(seed);
    const batch = new OverlayBatch(new MemoryEngine());
    const [source, target] = [new SessionTable(1), new SessionTable(2)];
    const [clients, share] = [1 + random.below(3 * SESSIONS_MAX), 1 + random.below(9)];
    const result = new Uint8Array(1 + random.below(3000));
    const applied = Array.from({ length: 1000 }, (_, at) =>
      stampOf(1 + random.below(clients), at + 1),
    ).filter((stamp) => {
      const table = random.below(10) < share ? source : target;
      const isNew = table.check(stamp, batch).type === 'new';
      if (isNew) table.record(stamp, result, batch);
      return isNew;
    });
    target.absorb(source.handOver(batch), batch);
    const types = new Set(applied.map((stamp) => target.check(stamp, batch).type));
    assert.ok(types.has('duplicate') && !types.has('new'), `Seed ${seed}: ${[...types]}`);
    assert.ok(target.size <= SESSIONS_MAX);
  }
});
