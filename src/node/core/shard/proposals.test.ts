import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { EntryId } from '../../../lib/kernel/ids.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { Proposals, type Waiter } from './proposals.ts';

const LIMITS = {
  proposalsMax: 100,
  proposeBytesMax: 1000,
  uncommittedBytesMax: 1000,
  messageBytesMax: 1000,
};

/** Writers that write down what they are told, and a log that puts entries where the test says. */
class Rig {
  readonly said: string[] = [];
  now = 0;
  #next: EntryId = { term: 0, index: 0 };
  readonly proposals = new Proposals({
    isAlone: () => false,
    clock: Object.assign(new SystemClock(), { now: () => this.now }),
    metrics: NOOP_OBSERVER.metrics,
    shardId: 1,
    raft: {
      propose: () => ({ type: 'accepted', first: this.#next }),
      broadcastCommitOf: () => {},
    },
    limits: LIMITS,
    notLeader: () => new MatrixError('NOT_LEADER', 'Gone'),
  });

  /** All commands in one entry. */
  write(id: EntryId, writers: readonly Waiter<Uint8Array>[]): void {
    this.#next = id;
    for (const waiter of writers) this.proposals.add({ bytes: EMPTY, waiter });
    this.proposals.proposeQueued();
  }

  waiter(name: string, deadline = 1000): Waiter<Uint8Array> {
    return {
      deadline,
      resolve: (value) => this.said.push(`${name}: ${Buffer.from(value).toString()}`),
      reject: (error) => this.said.push(`${name}: ${error.code} ${error.outcome}`),
    };
  }
}

test('a write receives the result of its own entry, exactly once', () => {
  const rig = new Rig();
  const { proposals } = rig;
  rig.write({ term: 2, index: 5 }, [rig.waiter('a')]);
  rig.write({ term: 2, index: 6 }, [rig.waiter('b')]);
  proposals.settle({ term: 2, index: 4 }, [utf8('nobody')]);
  proposals.settle({ term: 2, index: 6 }, [utf8('six')]);
  proposals.settle({ term: 2, index: 6 }, [utf8('again')]);
  proposals.expire(5000);
  proposals.abandon({});
  assert.deepEqual(rig.said, ['b: six', 'a: TIMEOUT unknown']);
  assert.equal(proposals.size, 0);
});

test('writes that share an entry have their own results and deadlines', () => {
  const rig = new Rig();
  const { proposals } = rig;
  const writers = [rig.waiter('a'), rig.waiter('b', 10)];
  rig.write({ term: 2, index: 5 }, [...writers, rig.waiter('c')]);
  assert.equal(proposals.size, 3);
  proposals.expire(10);
  assert.equal(proposals.size, 2);
  proposals.settle({ term: 2, index: 5 }, [utf8('one'), utf8('two'), utf8('three')]);
  assert.deepEqual(rig.said, ['b: TIMEOUT unknown', 'a: one', 'c: three']);
  assert.equal(proposals.size, 0);
});

test('lesson 4: a write is not applied if an entry of another term commits at its index', () => {
  const rig = new Rig();
  const { proposals } = rig;
  rig.write({ term: 2, index: 5 }, [rig.waiter('a')]);
  proposals.settle({ term: 3, index: 5 }, [utf8('another')]);
  assert.deepEqual(rig.said, ['a: NOT_LEADER not-applied']);
});

test('lesson 4: a write has an unknown outcome if another entry is only proposed at its index', () => {
  const rig = new Rig();
  const { proposals } = rig;
  rig.write({ term: 2, index: 5 }, [rig.waiter('a')]);
  // The entry of term 2 may live on in another log and be committed by a later leader.
  rig.write({ term: 4, index: 5 }, [rig.waiter('b')]);
  assert.deepEqual(rig.said, ['a: OUTCOME_UNKNOWN unknown']);
  proposals.settle({ term: 4, index: 5 }, [utf8('done')]);
  assert.deepEqual(rig.said.slice(1), ['b: done']);
});

test('lesson 4: pending writes have an unknown outcome when leadership is lost', () => {
  const rig = new Rig();
  const { proposals } = rig;
  let told: MatrixError | undefined;
  const reject = (error: MatrixError): void => {
    told = error;
  };
  rig.write({ term: 2, index: 5 }, [rig.waiter('a')]);
  rig.write({ term: 2, index: 6 }, [{ deadline: 1, resolve: () => {}, reject }]);
  const hint = { leader: { replicaId: 1, storeId: 2, term: 3 } };
  proposals.abandon(hint);
  proposals.settle({ term: 2, index: 5 }, [EMPTY]);
  assert.deepEqual(rig.said, ['a: OUTCOME_UNKNOWN unknown']);
  assert.deepEqual(told?.hint, hint);
  assert.equal(told?.retry, 'elsewhere');
});

test('writes expire at their own deadlines', () => {
  const rig = new Rig();
  const { proposals } = rig;
  rig.write({ term: 2, index: 5 }, [rig.waiter('a', 10)]);
  rig.write({ term: 2, index: 6 }, [rig.waiter('b', 20)]);
  proposals.expire(9);
  assert.deepEqual(rig.said, []);
  proposals.expire(10);
  assert.deepEqual(rig.said, ['a: TIMEOUT unknown']);
  proposals.settle({ term: 2, index: 5 }, [EMPTY]);
  assert.equal(proposals.size, 1);
});

test('afterPending() waits for the newest proposal, for any number of callers', () => {
  const rig = new Rig();
  let calls = 0;
  const count = () => {
    calls += 1;
  };
  rig.proposals.afterPending(count);
  rig.write({ term: 2, index: 5 }, [rig.waiter('a')]);
  rig.write({ term: 2, index: 6 }, [rig.waiter('b')]);
  for (let caller = 0; caller < 20_000; caller += 1) rig.proposals.afterPending(count);
  rig.proposals.settle({ term: 2, index: 5 }, [utf8('five')]);
  assert.equal(calls, 1);
  rig.proposals.expire(5000);
  assert.equal(calls, 20_001);
  assert.deepEqual(rig.said, ['a: five', 'b: TIMEOUT unknown']);
});

test('a write whose deadline has passed since the last tick is not proposed', () => {
  const rig = new Rig();
  rig.now = 500;
  rig.write({ term: 2, index: 5 }, [rig.waiter('late', 500), rig.waiter('timely')]);
  rig.proposals.settle({ term: 2, index: 5 }, [utf8('only')]);
  assert.deepEqual(rig.said, ['late: TIMEOUT not-applied', 'timely: only']);
});
