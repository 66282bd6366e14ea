import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { PendingReads, type Reader } from './pending-reads.ts';

const GONE = new MatrixError('NOT_LEADER', 'Gone');

/** Readers that write down what they are told. */
class Heard {
  readonly said: string[] = [];

  waiter(name: string, deadline = 1000): Reader {
    return {
      deadline,
      resolve: () => this.said.push(`${name}: go`),
      reject: (error) => this.said.push(`${name}: ${error.code} ${error.outcome}`),
    };
  }
}

test('reads are served once their round is confirmed and its index is applied', () => {
  const heard = new Heard();
  const reads = new PendingReads();
  reads.add(heard.waiter('a'));
  reads.startRound(1);
  reads.add(heard.waiter('b'));
  assert.equal(reads.hasQueued, true);
  reads.startRound(2);
  assert.equal(reads.hasQueued, false);
  const isFlushed = true;
  reads.serve(100, { isFlushed });
  assert.deepEqual(heard.said, [], 'nothing is confirmed');
  reads.confirm(2, 50);
  reads.serve(49, { isFlushed });
  assert.deepEqual(heard.said, [], 'nothing is applied so far');
  reads.serve(50, { isFlushed });
  reads.serve(50, { isFlushed });
  assert.deepEqual(heard.said, ['b: go']);
  assert.equal(reads.size, 1);
  reads.confirm(1, 40);
  reads.serve(50, { isFlushed });
  assert.deepEqual(heard.said, ['b: go', 'a: go']);
  assert.equal(reads.size, 0);
});

test('only reads that use the storage engine wait for the flush', () => {
  const heard = new Heard();
  const reads = new PendingReads();
  reads.add({ ...heard.waiter('pages'), wantsEngine: true });
  reads.add(heard.waiter('record'));
  reads.startRound(1);
  reads.confirm(1, 7);
  reads.serve(7, { isFlushed: false });
  assert.deepEqual(heard.said, ['record: go']);
  reads.serve(7, { isFlushed: true });
  assert.deepEqual(heard.said, ['record: go', 'pages: go']);
});

test('two rounds may share a sequence number', () => {
  const heard = new Heard();
  const reads = new PendingReads();
  reads.add(heard.waiter('a'));
  reads.startRound(1);
  reads.add(heard.waiter('b'));
  reads.startRound(1);
  reads.confirm(1, 7);
  reads.serve(7, { isFlushed: true });
  assert.deepEqual(heard.said, ['a: go', 'b: go']);
});

test('abandon() rejects both queued and in-flight reads, exactly once', () => {
  const heard = new Heard();
  const reads = new PendingReads();
  reads.add(heard.waiter('a'));
  reads.startRound(1);
  reads.add(heard.waiter('b'));
  assert.equal(reads.size, 2);
  reads.abandon(GONE);
  reads.abandon(GONE);
  reads.confirm(1, 1);
  reads.serve(9, { isFlushed: true });
  assert.deepEqual(heard.said, ['b: NOT_LEADER not-applied', 'a: NOT_LEADER not-applied']);
  assert.equal(reads.size, 0);
});

test('a read expires at its own deadline without affecting the others in its round', () => {
  const heard = new Heard();
  const reads = new PendingReads();
  reads.add(heard.waiter('a', 10));
  reads.add(heard.waiter('b', 20));
  reads.startRound(1);
  reads.confirm(1, 3);
  reads.add(heard.waiter('c', 10));
  reads.expire(10);
  assert.deepEqual(heard.said.sort(), ['a: TIMEOUT not-applied', 'c: TIMEOUT not-applied']);
  assert.equal(reads.size, 1);
  reads.serve(3, { isFlushed: true });
  assert.equal(heard.said.at(-1), 'b: go');
});
