// Each invariant is broken once by hand: whoever watches must be able to cry out.

import assert from 'node:assert/strict';
import { beforeEach, describe, test } from 'node:test';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { Entry } from '../../../src/node/core/raft/messages.ts';
import { putEntries } from '../../../src/node/core/shard/log-store.ts';
import type {
  ReplicaDescriptor,
  ShardMeta,
} from '../../../src/node/core/shard/model/shard-meta.ts';
import type { ApplyBatch } from '../../../src/node/core/shard/model/state-machine.ts';
import {
  putApplyState,
  putHardState,
  putMeta,
  putTombstone,
} from '../../../src/node/core/shard/shard-records.ts';
import { writeFirstState } from '../../../src/node/core/shard/split-apply.ts';
import { dataKey, metaKey } from '../../../src/node/core/storage/keys.ts';
import { OverlayBatch } from '../../../src/node/core/storage/overlay-batch.ts';
import { MemoryEngine } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { encodeValue } from '../../../src/node/features/kv/state/record.ts';
import { encodeMaintenanceCommand } from '../../../src/node/features/kv/state/resizing/maintenance-commands.ts';
import { envelope, shardMeta } from '../../node/replication/hand-made.ts';
import { Invariants } from './invariants.ts';
import { InvariantViolation } from './violation.ts';

const META = shardMeta(1, ['10@1', '11@2', '12@3']);
const MACHINES = ['one', 'two', 'three'];
const SENDER = 'one';
const TERM = 6;

let invariants: Invariants;

beforeEach(() => {
  invariants = new Invariants();
  for (const [position, name] of MACHINES.entries()) {
    write(name, (batch) => writeFirstState(batch, META, 10 + position));
  }
});

describe('the invariants that are checked after every write', () => {
  test('accept a replica that commits and applies what a majority has', () => {
    invariants.sent(SENDER, proposal({ index: 6 }));
    for (const name of MACHINES) write(name, append(6, 'a'));
    invariants.sent(SENDER, heartbeat({ from: 10, commit: 6 }));
    for (const name of MACHINES) write(name, apply(6, { key: 'a', version: 1 }));
  });

  test('detect two leaders of one term', () => {
    invariants.sent(SENDER, heartbeat({ from: 10, commit: 5 }));
    refuses(
      () => invariants.sent(SENDER, heartbeat({ from: 11, commit: 5 })),
      /both lead in term 6/,
    );
  });

  test('detect a commit that no majority has on disk', () => {
    write('one', append(6, 'a'));
    refuses(() => invariants.sent(SENDER, heartbeat({ from: 10, commit: 6 })), /on no majority/);
  });

  test('detect a commit for which a learner was counted', () => {
    const roles: readonly ReplicaDescriptor['role'][] = ['voter', 'voter', 'learner'];
    const replicas = META.replicas.map((replica, at) => ({
      ...replica,
      role: roles[at] ?? 'voter',
    }));
    const meta = { ...META, id: 2, replicas };
    invariants = new Invariants();
    for (const [at, name] of MACHINES.entries()) {
      write(name, (batch) => writeFirstState(batch, meta, 10 + at));
    }
    write('one', append(6, 'a', 2));
    write('three', append(6, 'a', 2));
    refuses(
      () => invariants.sent(SENDER, heartbeat({ from: 10, commit: 6, meta })),
      /on no majority/,
    );
  });

  test('do not count different entries at one index towards a majority', () => {
    write('one', append(6, 'a'));
    write('two', append(6, 'b'));
    refuses(() => invariants.sent(SENDER, heartbeat({ from: 10, commit: 6 })), /on no majority/);
  });

  test('still count what a wiped disk once held', () => {
    for (const name of ['one', 'two']) write(name, append(6, 'a'));
    invariants.wiped('two');
    invariants.sent(SENDER, proposal({ index: 6 }));
    invariants.sent(SENDER, heartbeat({ from: 10, commit: 6 }));
  });

  test('detect an entry of an older term that is committed by counting replicas', () => {
    for (const name of MACHINES) write(name, append(6, 'a'));
    invariants.sent(SENDER, proposal({ index: 6, term: TERM - 1 }));
    refuses(
      () => invariants.sent(SENDER, proposal({ index: 7, commit: 6 })),
      /commits entry 6 of an older term by counting/,
    );
    // Behind an entry of the leader's own term it counts as well, and who lacks that is told of
    // less.
    for (const name of MACHINES) write(name, append(7, 'b'));
    invariants.sent(SENDER, heartbeat({ from: 10, commit: 6 }));
    invariants.sent(SENDER, proposal({ index: 8, commit: 7 }));
  });

  test('detect different entries applied at one index', () => {
    write('one', append(6, 'a'));
    write('one', apply(6));
    write('two', append(6, 'b'));
    refuses(() => write('two', apply(6)), /another entry 6/);
  });

  test('detect an entry that is applied before it is in the log', () => {
    refuses(() => write('one', apply(6)), /not in its log/);
  });

  test('detect an applied index that decreases', () => {
    write('one', append(6, 'a'));
    write('one', apply(6));
    refuses(() => write('one', apply(5)), /went back/);
  });

  test('detect different states at one applied index', () => {
    for (const name of MACHINES) write(name, append(6, 'a'));
    write('one', apply(6, { key: 'a', version: 1 }));
    refuses(() => write('two', apply(6)), /states of shard 1 at index 6 on one and two differ/);
  });

  test('detect a term, a commit index or a vote that is reverted', () => {
    const first = { term: TERM, vote: 10, commit: 5 };
    write('one', (batch) => putHardState(batch, 1, first));
    for (const [wrong, expected] of [
      [{ ...first, term: 5 }, /term went back/],
      [{ ...first, commit: 4 }, /commit index went back/],
      [{ ...first, vote: 11 }, /vote was changed/],
    ] as const) {
      refuses(() => write('one', (batch) => putHardState(batch, 1, wrong)), expected);
    }
  });

  test('detect a vote that is sent before it is on disk', () => {
    const vote = (granted: boolean): ReturnType<typeof envelope> =>
      envelope(META, { type: 'vote-response', from: 10, to: 11, term: TERM, granted });
    invariants.sent(SENDER, vote(false));
    refuses(() => invariants.sent(SENDER, vote(true)), /the disk has term 5, vote 0/);
    write(SENDER, (batch) => putHardState(batch, 1, { term: TERM, vote: 12, commit: 5 }));
    refuses(() => invariants.sent(SENDER, vote(true)), /the disk has term 6, vote 12/);
    // Nobody else gets a vote in a term that is over.
    write(SENDER, (batch) => putHardState(batch, 1, { term: TERM + 1, vote: 0, commit: 5 }));
    invariants.sent(SENDER, vote(true));
  });

  test('detect the acknowledgement of an entry that is not on disk', () => {
    const accepted = (index: number): ReturnType<typeof envelope> =>
      envelope(META, { type: 'append-response', from: 10, to: 11, term: TERM, index });
    invariants.sent(SENDER, accepted(5));
    refuses(() => invariants.sent(SENDER, accepted(6)), /entry 6, which is not on the disk/);
    write(SENDER, append(6, 'a'));
    invariants.sent(SENDER, accepted(6));
  });

  test('detect a removed replica whose id could be reused', () => {
    const without = shardMeta(1, ['10@1', '11@2'], { confVersion: 2 });
    write('one', (batch) => writeFirstState(batch, without, 10));
    refuses(() => write('three', (batch) => batch.delete(metaKey(1))), /forgot/);
    write('two', (batch) => writeFirstState(batch, without, 11));
    refuses(() => write('two', (batch) => writeFirstState(batch, without, 10)), /below 11/);
    const removed = { state: 'tombstone', meta: META, replicaId: 12, minReplicaId: 12 } as const;
    refuses(
      () => write('three', (batch) => putMeta(batch, removed)),
      /lets replica 12 .* come back/,
    );
  });

  test('detect a wiped disk that votes under its old id', () => {
    const vote = { type: 'vote-response', to: 11, term: TERM, granted: true } as const;
    invariants.wiped('one');
    for (const from of [13, 10]) {
      write('one', (batch) => putHardState(batch, 1, { term: TERM, vote: 11, commit: 5 }));
      const send = (): void => invariants.sent('one', envelope(META, { ...vote, from }));
      if (from === 13) send();
      else refuses(send, /votes after one lost its disk/);
    }
  });

  test('allow an intact disk that returns to vote, but not its replacement under the same id', () => {
    const vote = { type: 'vote-response', to: 11, term: TERM, granted: true } as const;
    const send = (): void => invariants.sent('one', envelope(META, { ...vote, from: 10 }));
    const vow = (): void =>
      write('one', (batch) => putHardState(batch, 1, { term: TERM, vote: 11, commit: 5 }));
    vow();
    invariants.wiped('one');
    invariants.exchanged('one');
    send();
    invariants.exchanged('one');
    vow();
    refuses(send, /votes after one lost its disk/);
  });

  test('detect two concurrent membership changes', () => {
    const change = (index: number, commit: number, term = TERM): ReturnType<typeof envelope> =>
      proposal({ index, commit, term, kind: 'conf' });
    invariants.sent('one', change(6, 5));
    refuses(() => invariants.sent('one', change(7, 5)), /6 and 7 of shard 1 are under way/);
    // What an earlier leader has proposed was in order when that one led.
    invariants.sent('one', change(7, 5, 5));
    for (const name of MACHINES) write(name, append(7, 'a'));
    invariants.sent('one', change(8, 7));
  });

  test('detect a gap and an overlap between shards', () => {
    const left = shardMeta(2, ['20@1'], { end: 'm', generation: 2 });
    const right = (start: string): ShardMeta =>
      shardMeta(1, ['10@1', '11@2', '12@3'], { start, generation: 2 });
    for (const start of ['n', 'l']) {
      const split = (batch: ApplyBatch): void => {
        writeFirstState(batch, left, 20);
        writeFirstState(batch, right(start), 10);
      };
      refuses(() => write('one', split), /begins at|holds what follows/);
      invariants = new Invariants();
    }
    write('one', (batch) => {
      writeFirstState(batch, left, 20);
      writeFirstState(batch, right('m'), 10);
    });
  });

  test('follow a split that first reaches a disk together with the removal of its replica', () => {
    const left = shardMeta(2, ['20@1'], { end: 'm', generation: 2 });
    const splitAndRemove = (start: string) => (batch: ApplyBatch) => {
      const meta = shardMeta(1, ['11@2', '12@3'], { start, generation: 2, confVersion: 2 });
      writeFirstState(batch, left, 20);
      putTombstone(batch, { meta, replicaId: 10 });
    };
    write('one', splitAndRemove('m'));
    invariants = new Invariants();
    write('one', (batch) => writeFirstState(batch, META, 10));
    refuses(
      () => write('one', splitAndRemove('n')),
      /begins at "n", the shards before it end at "m"/,
    );
  });

  test('take no range from the tombstone of a replica that has missed a split', () => {
    const meta = shardMeta(1, ['11@2', '12@3'], { generation: 2, confVersion: 2 });
    write('one', (batch) => putTombstone(batch, { meta, replicaId: 10 }));
    write('two', (batch) => {
      writeFirstState(batch, shardMeta(2, ['21@2'], { end: 'm', generation: 2 }), 21);
      writeFirstState(batch, { ...meta, start: utf8('m') }, 11);
    });
  });

  test('detect a removal without proof', () => {
    const bury = (batch: ApplyBatch): void => putTombstone(batch, { meta: META, replicaId: 12 });
    refuses(() => write('three', bury), /still a member/);
  });

  test('accept a newer configuration as proof', () => {
    const without = shardMeta(1, ['10@1', '11@2'], { confVersion: 2 });
    write('one', (batch) => writeFirstState(batch, without, 10));
    write('three', (batch) => putTombstone(batch, { meta: META, replicaId: 12 }));
  });

  test('detect a value that is written again under another version', () => {
    for (const name of MACHINES) write(name, append(6, 'a'));
    write('one', apply(6, { key: 'a', version: 1 }));
    write('one', append(7, 'a'));
    refuses(() => write('one', apply(7, { key: 'a', version: 2 })), /as version 2, which was 1/);
  });
});

describe('the removal of a replica whose shard merges', () => {
  const source = shardMeta(2, ['20@1', '21@2', '22@3'], { end: 'm', generation: 2 });
  const target = { ...META, start: source.end, epoch: source.epoch };
  const data = encodeMaintenanceCommand({
    type: 'merge',
    generation: 2,
    key: source.end,
    source: {
      shardId: 2,
      start: EMPTY,
      generation: 2,
      startGeneration: 0,
      lastVersion: 0,
      historyBytesMax: 0,
      sessions: { floor: new Uint8Array(16), sessions: [] },
      keys: [],
    },
  });
  const entries = [{ term: TERM, index: 6, kind: 'normal', data }] as const;
  const appendMerge: Change = (batch) => putEntries(batch, 1, { entries, lastOnDisk: 5 });
  const remove = (name = 'three', replicaId = 22): void =>
    write(name, (batch) => putTombstone(batch, { meta: source, replicaId }));

  beforeEach(() => {
    for (const [at, name] of MACHINES.entries()) {
      write(name, (batch) => {
        writeFirstState(batch, source, 20 + at);
        writeFirstState(batch, target, 10 + at);
      });
    }
    write('one', appendMerge);
  });

  test('is rejected while only a minority has the merge', () => {
    refuses(remove, /still a member/);
  });

  test('is rejected if a majority has another entry at that index', () => {
    for (const name of ['two', 'three']) write(name, append(6, 'a'));
    refuses(remove, /still a member/);
  });

  test('is rejected if the merge was applied without effect', () => {
    write('two', appendMerge);
    write('two', apply(6));
    refuses(remove, /still a member/);
  });

  test('is accepted once a majority has the merge, and after it is applied', () => {
    write('two', appendMerge);
    remove('one', 20);
    write('one', (batch) => {
      const meta = { ...META, epoch: { ...META.epoch, generation: 3 } };
      putMeta(batch, { state: 'normal', meta, replicaId: 10, minReplicaId: 10 });
      apply(6)(batch);
    });
    remove();
  });
});

type Change = (batch: ApplyBatch) => void;

function write(name: string, change: Change): void {
  const batch = new OverlayBatch(new MemoryEngine());
  change(batch);
  invariants.written(name, batch.operations());
}

function append(index: number, text: string, shardId = 1): Change {
  const entry = { term: TERM, index, kind: 'normal', data: utf8(text) } as const;
  return (batch) => putEntries(batch, shardId, { entries: [entry], lastOnDisk: index - 1 });
}

function apply(index: number, value?: { readonly key: string; readonly version: number }): Change {
  return (batch) => {
    putApplyState(batch, 1, {
      applied: { term: TERM, index },
      truncated: { term: 5, index: 5 },
    });
    if (value === undefined) return;
    const key = dataKey(utf8(value.key));
    batch.put(key, encodeValue(key, { version: value.version, value: utf8('v1') }));
  };
}

/** Sent by a leader of this term, whoever has proposed the entry. */
function proposal(sent: {
  readonly index: number;
  readonly commit?: number;
  readonly term?: number;
  readonly kind?: Entry['kind'];
}): ReturnType<typeof envelope> {
  const { index, commit = 5, term = TERM, kind = 'normal' } = sent;
  const entries = [{ term, index, kind, data: utf8('a') }];
  const previous = { term: 5, index: index - 1 };
  const append = { type: 'append', from: 10, to: 11, term: TERM } as const;
  return envelope(META, { ...append, commit, previous, entries });
}

function heartbeat(sent: {
  readonly from: number;
  readonly commit: number;
  readonly meta?: ShardMeta;
}): ReturnType<typeof envelope> {
  const { from, commit, meta = META } = sent;
  const to = from === 11 ? 10 : 11;
  return envelope(meta, { type: 'heartbeat', from, to, term: TERM, commit, readSequence: 0 });
}

function refuses(action: () => void, expected: RegExp): void {
  assert.throws(action, (error) => {
    assert.ok(error instanceof InvariantViolation, String(error));
    assert.match(error.message, expected);
    return true;
  });
}
