import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EntryId } from '../../../lib/kernel/ids.ts';
import type { Steps } from '../../../lib/kernel/steps.ts';
import { encodeConfChange } from './conf-change.ts';
import { encodeEntryBatch } from './entry-batch.ts';
import type { ApplyBatch, ShardKind, StateMachine, StateReader } from './model/state-machine.ts';
import { COUNTER_KIND, CounterMachine, INCREMENT, valueIn } from './testing/counter-machine.ts';
import { LONE_SHARD, ReplicaRig, TRIO_SHARD } from './testing/replica-harness.ts';

const STEPS = 5;
const LIMITS = { applyBytesMax: 1000 };

/** Each command adds 1 in each of its steps, of which two fill a slice. */
class SlowCounter implements StateMachine {
  readonly appliesInSteps = true;
  readonly counter = new CounterMachine(LONE_SHARD.id);

  load(reader: StateReader): Promise<void> {
    return this.counter.load(reader);
  }

  *apply(id: EntryId, command: Uint8Array): Steps<Uint8Array> {
    for (let step = 1; ; step += 1) {
      const result = this.counter.apply(id, command);
      if (step === STEPS) return result;
      yield LIMITS.applyBytesMax / 2;
    }
  }

  flush(batch: ApplyBatch): void {
    this.counter.flush(batch);
  }
}

const KIND: ShardKind<SlowCounter> = { ...COUNTER_KIND, create: () => new SlowCounter() };
const countOf = ({ replica }: ReplicaRig) => (replica.machine as SlowCounter).counter.value;

test('a leader proposes nothing while it is within an entry, and answers at its end', async () => {
  const rig = await ReplicaRig.open(LONE_SHARD, LIMITS, KIND);
  await rig.lead();
  const first = [rig.propose(INCREMENT), rig.propose(INCREMENT)];
  while (countOf(rig) === 0) await rig.collect().finish();
  const { lastIndex } = rig.replica.status();
  const later = rig.propose(INCREMENT);
  await rig.collect().finish();
  assert.deepEqual(
    [countOf(rig), first.flat(), rig.replica.status().lastIndex],
    [4, [], lastIndex],
  );
  await rig.settle();
  const values = [...first, later].flat().map((told) => 'value' in told && valueIn(told.value));
  assert.deepEqual(values, [5, 10, 15]);
});

test('a crash after any turn finds the state, members and applied index of one entry', async () => {
  for (let turns = 1; turns <= 12; turns += 1) {
    const rig = await ReplicaRig.open(TRIO_SHARD, LIMITS, KIND);
    const { term, index: first } = rig.applyState().applied;
    const learner = encodeConfChange({
      type: 'add-learner',
      epoch: TRIO_SHARD.epoch,
      replicaId: 13,
      storeId: 4,
    });
    const entries = [
      { kind: 'normal', data: encodeEntryBatch([INCREMENT, INCREMENT]) },
      { kind: 'empty', data: INCREMENT.subarray(1) },
      { kind: 'conf', data: learner },
      { kind: 'normal', data: INCREMENT },
    ] as const;
    rig.replica.receive({
      ...{ type: 'append', from: 11, to: 10, term, previous: { term, index: first } },
      entries: entries.map((entry, at) => ({ ...entry, term, index: first + 1 + at })),
      commit: first + entries.length,
    });
    for (let turn = 0; turn < turns; turn += 1) await rig.collect().finish();
    await rig.reopen();
    const applied = rig.applyState().applied.index - first;
    const found = [countOf(rig), rig.replica.meta.replicas.length];
    assert.deepEqual(found, [[0, 10, 10, 10, 15][applied], applied < 3 ? 3 : 4], `${turns} turns`);
    assert.ok(turns < 12 || applied === entries.length);
  }
});
