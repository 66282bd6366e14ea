import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, equalBytes, utf8 } from '../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { encodeCommand } from '../../features/kv/state/commands.ts';
import { KvMachine } from '../../features/kv/state/kv-machine.ts';
import { decodeResult } from '../../features/kv/state/results.ts';
import { putOf, stampOf } from '../../features/kv/testing/machine-harness.ts';
import type { Entry } from '../raft/messages.ts';
import { dataKey, hardStateKey, logRange } from '../storage/keys.ts';
import { encodeConfChange } from './conf-change.ts';
import { encodeHashCommand } from './hash-commands.ts';
import { readLog } from './log-store.ts';
import { confStateOf } from './model/shard-meta.ts';
import { decodeHardState } from './shard-records.ts';
import { LONE_SHARD, ReplicaRig, TRIO_SHARD, wordOf } from './testing/replica-harness.ts';

let sequence = 0;

function put(key: string, value = 'v'): Uint8Array {
  sequence += 1;
  return encodeCommand(putOf(key, value, { session: stampOf(1, sequence, sequence) }));
}

function isOnDisk(rig: ReplicaRig, key: string): boolean {
  return rig.engine.get(dataKey(utf8(key))) !== undefined;
}

test('a single replica becomes leader, applies a write and acknowledges it', async () => {
  const rig = await ReplicaRig.open(LONE_SHARD);
  await rig.lead();
  assert.equal(rig.replica.hasAppliedOwnTerm, true);
  const told = rig.propose(put('a'));
  await rig.settle();
  assert.equal(told.length, 1);
  const [answer] = told;
  assert.ok(answer !== undefined && 'value' in answer);
  assert.equal(decodeResult(answer.value).type, 'written');
  assert.ok(isOnDisk(rig, 'a'));
});

test('lesson 1: a lost turn loses data, applied index and session together', async () => {
  const rig = await ReplicaRig.open(LONE_SHARD);
  await rig.lead();
  rig.propose(put('a'));
  await rig.settle();
  const before = rig.applyState();
  const call = put('b');
  rig.propose(call);
  // The entry becomes durable; the turn that applies it does not.
  await rig.collect().finish();
  const { batch } = rig.collect();
  assert.ok(batch.get(dataKey(utf8('b'))) !== undefined, 'this turn has the write');
  await rig.reopen();
  assert.deepEqual(rig.applyState(), before);
  assert.equal(isOnDisk(rig, 'b'), false);
  // The new leader commits what was durable, and applies it once.
  await rig.lead();
  assert.ok(isOnDisk(rig, 'b'));
  const { machine } = rig.replica;
  assert.ok(machine instanceof KvMachine);
  assert.equal(machine.counters.lastVersion, 2);
  const again = rig.propose(call);
  await rig.settle();
  assert.equal(wordOf(again), 'answered');
  assert.equal(machine.counters.lastVersion, 2);
});

test('lesson 1: entries that change nothing also advance the applied index', async () => {
  const rig = await ReplicaRig.open(LONE_SHARD);
  assert.deepEqual(rig.applyState().applied, { term: 5, index: 5 });
  await rig.lead();
  assert.deepEqual(rig.applyState().applied, { term: 6, index: 6 }, 'the empty entry');
  rig.propose(Uint8Array.of(9, 9));
  await rig.settle();
  assert.deepEqual(rig.applyState().applied, { term: 6, index: 7 }, 'a bad command');
  const { epoch } = rig.replica.meta;
  rig.replica.proposeConf({ type: 'promote', epoch, replicaId: 77 });
  await rig.settle();
  assert.deepEqual(rig.applyState().applied, { term: 6, index: 8 }, 'a rejected membership change');
  rig.replica.proposeConf({ type: 'add-learner', epoch, replicaId: 20, storeId: 4 });
  await rig.settle();
  assert.deepEqual(rig.applyState().applied, { term: 6, index: 9 }, 'a change of members');
  assert.deepEqual(rig.record().meta, rig.replica.meta);
  assert.equal(rig.replica.flushed.index, 9);
});

test('an append is not acknowledged before the entry is on disk', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  const vote = { type: 'vote', from: 11, to: 10, term: 9, isTransfer: true } as const;
  rig.replica.receive({ ...vote, last: { term: 8, index: 8 } });
  const { finish } = rig.collect();
  assert.deepEqual(rig.sent, []);
  await finish();
  assert.deepEqual(rig.sent, [{ type: 'vote-response', from: 10, to: 11, term: 9, granted: true }]);
  await rig.reopen();
  assert.equal(rig.replica.status().vote, 11);
});

test('a read waits until all previously committed entries are applied and on disk', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  await rig.lead();
  rig.propose(put('a'));
  await rig.settle();
  await rig.acknowledge();
  const told = rig.read();
  await rig.settle();
  assert.equal(wordOf(told), '', 'no quorum has confirmed the leader');
  rig.propose(put('b'));
  await rig.settle();
  await rig.confirmReads();
  assert.equal(wordOf(told), 'answered');
  const later = rig.read();
  await rig.settle();
  const { term } = rig.replica;
  const index = rig.replica.status().lastIndex;
  rig.replica.receive({ type: 'append-response', from: 11, to: 10, term, index });
  const after = rig.read();
  const heard = rig.sent.findLast((message) => message.type === 'heartbeat');
  assert.ok(heard?.type === 'heartbeat');
  const turn = rig.collect();
  const round = rig.sent.findLast((message) => message.type === 'heartbeat');
  assert.ok(round?.type === 'heartbeat');
  const { readSequence } = round;
  rig.replica.receive({ type: 'heartbeat-response', from: 11, to: 10, term, readSequence });
  assert.equal(wordOf(after), '');
  await turn.finish();
  await rig.settle();
  assert.equal(wordOf(later), 'answered');
  assert.equal(wordOf(after), 'answered');
  assert.ok(isOnDisk(rig, 'b'));
});

test('lesson 2: a new leader serves no read until an entry of its term is committed', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  rig.replica.campaign();
  await rig.settle();
  const { term } = rig.replica;
  rig.replica.receive({ type: 'vote-response', from: 11, to: 10, term, granted: true });
  await rig.settle();
  assert.equal(rig.replica.isLeader, true);
  assert.equal(rig.replica.hasAppliedOwnTerm, false);
  const told = rig.read();
  await rig.settle();
  assert.equal(wordOf(told), '');
  assert.equal(rig.replica.hasWork(), false, 'it does not spin meanwhile');
  await rig.acknowledge();
  assert.equal(rig.replica.hasAppliedOwnTerm, true);
  await rig.confirmReads();
  assert.equal(wordOf(told), 'answered');
});

test('a read waits for its index even if entries are applied over several turns', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD, { applyBytesMax: 1 });
  await rig.lead();
  for (const key of ['a', 'b', 'c']) {
    rig.propose(put(key));
    await rig.settle();
  }
  const { term } = rig.replica;
  const index = rig.replica.status().lastIndex;
  rig.replica.receive({ type: 'append-response', from: 11, to: 10, term, index });
  const told = rig.read();
  await rig.collect().finish();
  const round = rig.sent.findLast((message) => message.type === 'heartbeat');
  assert.ok(round?.type === 'heartbeat');
  const { readSequence } = round;
  rig.replica.receive({ type: 'heartbeat-response', from: 11, to: 10, term, readSequence });
  await rig.collect().finish();
  assert.equal(rig.replica.flushed.index, index - 1);
  assert.equal(wordOf(told), '', 'c is committed and not applied');
  await rig.collect().finish();
  assert.equal(wordOf(told), 'answered');
});

test('a read that waits for a new leader to become ready is rejected if the leader steps down', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  rig.replica.campaign();
  await rig.settle();
  const { term } = rig.replica;
  rig.replica.receive({ type: 'vote-response', from: 11, to: 10, term, granted: true });
  const told = rig.read();
  await rig.settle();
  rig.depose();
  await rig.settle();
  assert.equal(wordOf(told), 'NOT_LEADER not-applied');
});

test('lesson 4: a deposed leader reports an unknown outcome for its writes, and rejects its reads', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  await rig.lead();
  const write = rig.propose(put('a'));
  const read = rig.read();
  await rig.settle();
  rig.depose();
  const late = rig.propose(put('b'));
  await rig.settle();
  assert.equal(wordOf(write), 'OUTCOME_UNKNOWN unknown');
  assert.equal(wordOf(read), 'NOT_LEADER not-applied');
  assert.equal(wordOf(late), 'NOT_LEADER not-applied');
  const [refusal] = late;
  assert.ok(refusal !== undefined && 'error' in refusal);
  assert.equal(refusal.error.hint?.leader?.storeId, 3);
});

test('a leader that steps down without a successor tells the store to end its jobs', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  await rig.lead();
  rig.effects.length = 0;
  const term = rig.replica.term + 1;
  rig.replica.receive({ type: 'append-response', from: 11, to: 10, term, index: 0 });
  await rig.settle();
  assert.deepEqual([rig.replica.isLeader, rig.replica.leader], [false, 0]);
  assert.deepEqual(rig.effects, [{ type: 'changed', shardId: TRIO_SHARD.id }]);
});

test('lesson 18: writes beyond the limit are rejected, and those within it complete', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD, { proposalsMax: 3 });
  await rig.lead();
  const first = [rig.propose(put('a')), rig.propose(put('b'))];
  await rig.settle();
  const second = [rig.propose(put('c')), rig.propose(put('d'))];
  assert.deepEqual(second.map(wordOf), ['', 'OVERLOADED not-applied']);
  await rig.settle();
  await rig.acknowledge();
  assert.deepEqual([...first, ...second].map(wordOf), [
    'answered',
    'answered',
    'answered',
    'OVERLOADED not-applied',
  ]);
  const next = rig.propose(put('e'));
  await rig.settle();
  await rig.acknowledge();
  assert.equal(wordOf(next), 'answered');
});

test('lesson 18: reads beyond the limit are rejected', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD, { readsMax: 2 });
  await rig.lead();
  const first = rig.read();
  await rig.settle();
  const [second, third] = [rig.read(), rig.read()];
  assert.deepEqual([first, second, third].map(wordOf), ['', '', 'OVERLOADED not-applied']);
  await rig.settle();
  await rig.confirmReads();
  assert.deepEqual([first, second].map(wordOf), ['answered', 'answered']);
});

test('reads that a store round has confirmed wait for their index, up to the same limit', async () => {
  const rig = await ReplicaRig.open(LONE_SHARD, { readsMax: 1 });
  await rig.lead();
  const ended: string[] = [];
  const reject = ({ code }: { code: string }) => void ended.push(code);
  const reader = { deadline: 1e9, resolve: () => void ended.push('released'), reject };
  const index = rig.replica.status().commit + 1;
  for (let read = 0; read < 2; read += 1) rig.replica.readAt(index, [reader]);
  assert.deepEqual(ended, ['OVERLOADED']);
  rig.propose(put('a', '1'));
  await rig.settle();
  assert.deepEqual(ended, ['OVERLOADED', 'released']);
});

test('a confirmed scan is not released by a turn that leaves applied state unflushed', async () => {
  const rig = await ReplicaRig.open(LONE_SHARD);
  await rig.lead();
  rig.isWatched = false;
  const index = rig.replica.flushed.index;
  rig.propose(put('a', '1'));
  await rig.settle();
  rig.propose(put('b', '2'));
  rig.collect();
  const flushed: boolean[] = [];
  const resolve = () => void flushed.push(rig.replica.isFlushed);
  rig.replica.readAt(index, [{ deadline: 1e9, wantsEngine: true, resolve, reject: assert.fail }]);
  rig.replica.finish(() => {});
  await rig.settle();
  assert.deepEqual(flushed, [true]);
});

test('lesson 18: the bytes of waiting writes are bounded while the disk is busy', async () => {
  const rig = await ReplicaRig.open(LONE_SHARD, {
    proposalsMax: 1000,
    uncommittedBytesMax: 10_000,
  });
  await rig.lead();
  const told = Array.from({ length: 20 }, (_, n) => rig.propose(put(`k${n}`, 'x'.repeat(900))));
  const refused = told.filter((one) => wordOf(one) === 'OVERLOADED not-applied');
  assert.ok(refused.length >= 9, `${refused.length} were refused at once`);
  await rig.settle();
  const answered = told.filter((one) => wordOf(one) === 'answered');
  assert.equal(answered.length + refused.length, 20);
  assert.ok(answered.length >= 9, `${answered.length} were answered`);
  const large = rig.propose(put('large', 'x'.repeat(20_000)));
  await rig.settle();
  assert.equal(wordOf(large), 'answered', 'a limit is no dead end for what is large on its own');
  const small = [rig.propose(put('a')), rig.propose(put('b'))];
  await rig.settle();
  assert.deepEqual(small.map(wordOf), ['answered', 'answered'], 'what was taken counts no more');
});

test('lesson 9: a learner that receives no messages tracks how long it has had no leader', async () => {
  const rig = await ReplicaRig.open({
    ...TRIO_SHARD,
    replicas: TRIO_SHARD.replicas.map((replica) =>
      replica.replicaId === 10 ? { ...replica, role: 'learner' } : replica,
    ),
  });
  const heartbeat = { type: 'heartbeat', from: 11, to: 10, term: 9, commit: 5, readSequence: 0 };
  rig.replica.receive({ ...heartbeat, type: 'heartbeat' });
  await rig.settle();
  assert.equal(rig.replica.leaderlessMs, 0);
  for (let tick = 0; tick < 40; tick += 1) {
    rig.now += 50;
    rig.replica.tick();
  }
  assert.equal(rig.replica.leader, 0);
  assert.ok(rig.replica.leaderlessMs > 500, `${rig.replica.leaderlessMs} ms`);
});

test('a waiting request times out once, and receives no result afterwards', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  await rig.lead();
  const write = rig.propose(put('a'), 100);
  const read = rig.read(100);
  await rig.settle();
  rig.now = 100;
  rig.replica.tick();
  assert.equal(wordOf(write), 'TIMEOUT unknown');
  assert.equal(wordOf(read), 'TIMEOUT not-applied');
  await rig.settle();
  await rig.acknowledge();
  await rig.confirmReads();
  assert.equal(wordOf(write), 'TIMEOUT unknown');
  assert.equal(wordOf(read), 'TIMEOUT not-applied');
});

test('a write that times out before it is proposed is reported as not applied', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  await rig.lead();
  const [late, patient] = [rig.propose(put('a'), 100), rig.propose(put('b'), 200)];
  rig.now = 100;
  rig.replica.tick();
  assert.deepEqual([late, patient].map(wordOf), ['TIMEOUT not-applied', '']);
  await rig.settle();
  await rig.acknowledge();
  assert.deepEqual([late, patient].map(wordOf), ['TIMEOUT not-applied', 'answered']);
});

test('close() rejects all pending requests and accepts no new ones', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  await rig.lead();
  const proposed = rig.propose(put('a'));
  const reading = rig.read();
  await rig.settle();
  const queued = rig.propose(put('b'));
  rig.replica.close(new MatrixError('UNAVAILABLE', 'The node is stopping'));
  assert.equal(wordOf(proposed), 'OUTCOME_UNKNOWN unknown');
  assert.equal(wordOf(reading), 'UNAVAILABLE not-applied');
  assert.equal(wordOf(queued), 'UNAVAILABLE not-applied');
  assert.equal(wordOf(rig.propose(put('c'))), 'NOT_LEADER not-applied');
  assert.equal(wordOf(rig.read()), 'NOT_LEADER not-applied');
  assert.equal(rig.replica.hasWork(), false);
});

test('writes of one turn share an entry, and each has its own result', async () => {
  const rig = await ReplicaRig.open(LONE_SHARD);
  await rig.lead();
  const before = rig.replica.status().lastIndex;
  const told = ['a', 'b', 'a'].map((key) => rig.propose(put(key)));
  await rig.settle();
  assert.equal(rig.replica.status().lastIndex, before + 1);
  const answers = told.map(([first]) =>
    first !== undefined && 'value' in first ? decodeResult(first.value) : undefined,
  );
  const written = (existed: boolean, version: number): object => ({
    type: 'written',
    applied: true,
    existed,
    version,
  });
  assert.deepEqual(answers, [written(false, 1), written(false, 2), written(true, 3)]);
});

test('a long log is truncated, and the remaining log is intact', async () => {
  const rig = await ReplicaRig.open(LONE_SHARD, { logEntriesMax: 20, cutEntriesMax: 7 });
  await rig.lead();
  for (let n = 0; n < 60; n += 1) {
    rig.propose(put(`k${n}`));
    await rig.settle();
  }
  const { applied, truncated } = rig.applyState();
  assert.ok(applied.index - truncated.index <= 21, `${truncated.index} to ${applied.index}`);
  const range = logRange(1, 0, Number.MAX_SAFE_INTEGER);
  const page = await rig.engine.scan({ ...range, limit: 1e5, bytesMax: 1e9 });
  assert.equal(page.entries.length, applied.index - truncated.index);
  await rig.reopen();
  assert.deepEqual(rig.replica.flushed, applied);
  await rig.lead();
  assert.equal(rig.replica.hasAppliedOwnTerm, true);
});

test('lesson 1: the log is not truncated past the applied index on disk', async () => {
  const rig = await ReplicaRig.open(LONE_SHARD, { logEntriesMax: 1 });
  await rig.lead();
  for (let n = 0; n < 20; n += 1) {
    rig.propose(put(`k${n}`));
    while (rig.replica.hasWork()) {
      const { applied } = rig.applyState();
      const turn = rig.collect();
      assert.ok(rig.replica.status().truncated.index <= applied.index);
      await turn.finish();
    }
  }
  assert.equal(rig.applyState().applied.index, 26);
});

test('a follower whose tail is overwritten by a shorter one keeps no stale entries on disk', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  const entry = (term: number, index: number): object => ({
    term,
    index,
    kind: 'normal',
    data: put('a'),
  });
  const append = (term: number, from: number, entries: object[]): void =>
    rig.replica.receive({
      type: 'append',
      from,
      to: 10,
      term,
      previous: { term: 5, index: 5 },
      entries: entries as never,
      commit: 5,
    });
  append(6, 11, [entry(6, 6), entry(6, 7), entry(6, 8)]);
  await rig.settle();
  append(7, 12, [entry(7, 6)]);
  await rig.settle();
  const range = logRange(1, 0, Number.MAX_SAFE_INTEGER);
  const page = await rig.engine.scan({ ...range, limit: 100, bytesMax: 1e9 });
  assert.equal(page.entries.length, 1);
  await rig.reopen();
  assert.equal(rig.replica.status().lastIndex, 6);
});

test('lesson 7: a replica that applies its own removal writes a tombstone and stops', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  const { encodeConfChange } = await import('./conf-change.ts');
  const { epoch } = rig.replica.meta;
  const remove = encodeConfChange({ type: 'remove', epoch, replicaId: 10 });
  rig.replica.receive({
    type: 'append',
    from: 11,
    to: 10,
    term: 6,
    previous: { term: 5, index: 5 },
    entries: [
      { term: 6, index: 6, kind: 'normal', data: put('a') },
      { term: 6, index: 7, kind: 'conf', data: remove },
      { term: 6, index: 8, kind: 'normal', data: put('b') },
    ],
    commit: 8,
  });
  await rig.settle();
  const record = rig.record();
  assert.deepEqual([record.state, record.minReplicaId], ['tombstone', 11]);
  assert.deepEqual(
    rig.effects.map(({ type }) => type),
    ['leader', 'removed'],
  );
  assert.equal(isOnDisk(rig, 'b'), false, 'what comes behind the removal is not applied');
  rig.replica.tick();
  assert.equal(rig.replica.hasWork(), false);
});

test('lesson 1: an uninitialized replica grants no vote that a newer term keeps it from persisting', async () => {
  const rig = await ReplicaRig.uninitialised();
  const envelope = { to: 10, last: { term: 5, index: 9 }, isTransfer: false } as const;
  rig.replica.receive({ type: 'vote', from: 11, term: 6, ...envelope });
  const heartbeat = { type: 'heartbeat', commit: 0, readSequence: 0 } as const;
  rig.replica.receive({ ...heartbeat, from: 12, to: 10, term: 7 });
  await rig.settle();
  const { hardState } = await readLog(rig.engine, TRIO_SHARD.id);
  assert.equal(hardState.term, 0);
  assert.ok(!rig.sent.some((message) => message.type === 'vote-response' && message.granted));
});

test('the commit index of a snapshot becomes durable with the snapshot, not before', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  const snapshot = { last: { term: 7, index: 90 }, conf: confStateOf(TRIO_SHARD.replicas) };
  const message = { type: 'snapshot', from: 11, to: 10, term: 7, snapshot } as const;
  rig.replica.receiveSnapshot(message, TRIO_SHARD);
  const key = hardStateKey(TRIO_SHARD.id);
  const { batch } = rig.collect();
  const hardState = batch.operations().find((operation) => equalBytes(operation.key, key));
  assert.equal(hardState?.inLog, false);
});

test('a snapshot may arrive during a turn that leaves committed entries unapplied', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD);
  const header = { from: 11, to: 10, term: 7 };
  // The turn stops applying after the hash command.
  const entries = [encodeHashCommand({ type: 'compute-hash' }), put('a')].map(
    (data, at) => ({ term: 7, index: 6 + at, kind: 'normal', data }) as const,
  );
  const previous = { term: 5, index: 5 };
  rig.replica.receive({ ...header, type: 'append', previous, entries, commit: 7 });
  const { finish } = rig.collect();
  const snapshot = { last: { term: 7, index: 90 }, conf: confStateOf(TRIO_SHARD.replicas) };
  rig.replica.receiveSnapshot({ ...header, type: 'snapshot', snapshot }, TRIO_SHARD);
  await finish();
  rig.collect();
  assert.equal(rig.effects.at(-1)?.type, 'install');
});

test('applied writes are flushed after a second, and are replayed from the log after a crash', async () => {
  const rig = await ReplicaRig.open(LONE_SHARD);
  await rig.lead();
  rig.isWatched = false;
  const before = rig.applyState();
  for (const value of ['1', '2', '3']) {
    assert.equal(wordOf(rig.propose(put('a', value))), '');
    await rig.settle();
  }
  assert.deepEqual([isOnDisk(rig, 'a'), rig.applyState()], [false, before]);
  // A crash in between costs nothing but to apply them again.
  await rig.reopen();
  await rig.lead();
  assert.ok(isOnDisk(rig, 'a') === false);
  rig.replica.tick();
  rig.now += 1_000;
  rig.replica.tick();
  await rig.settle();
  assert.ok(isOnDisk(rig, 'a'));
  assert.equal(rig.applyState().applied.index, rig.replica.status().lastIndex);
});

test('a configuration change is persisted with the commit index of the previous one', async () => {
  const rig = await ReplicaRig.open(TRIO_SHARD, { applyBytesMax: 1 });
  rig.isWatched = false;
  const { lastIndex } = rig.replica.status();
  const message = { from: 11, to: 10, term: 6 } as const;
  const change = (replicaId: number): Uint8Array =>
    encodeConfChange({
      type: 'add-learner',
      epoch: TRIO_SHARD.epoch,
      replicaId,
      storeId: replicaId,
    });
  const entries = [20, 21].map((replicaId, at): Entry => {
    const index = lastIndex + 1 + at;
    return { term: 6, index, kind: 'conf', data: change(replicaId) };
  });
  const append = (at: number, commit: number): void => {
    const previous = at === 0 ? { term: 5, index: lastIndex } : { term: 6, index: lastIndex + at };
    const sent = entries.slice(at, at + 1);
    rig.replica.receive({ ...message, type: 'append', previous, entries: sent, commit });
  };
  append(0, lastIndex);
  await rig.settle();
  // It hears by a heartbeat that the first is committed: that alone is not written.
  rig.replica.receive({ ...message, type: 'heartbeat', commit: lastIndex + 1, readSequence: 0 });
  await rig.settle();
  append(1, lastIndex + 1);
  await rig.settle();
  const key = hardStateKey(TRIO_SHARD.id);
  const { commit } = decodeHardState(key, rig.engine.get(key) ?? EMPTY);
  assert.equal(commit, lastIndex + 1);
});
