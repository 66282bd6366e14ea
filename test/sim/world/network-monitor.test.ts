import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import type { Message } from '../../../src/node/core/raft/messages.ts';
import { envelope, shardMeta } from '../../node/replication/hand-made.ts';
import { Lookout } from './network-monitor.ts';

const PROPHET = shardMeta(0, ['1@0', '2@0']);
const SHARDS = [shardMeta(5, ['6@1', '7@2']), shardMeta(8, ['9@1', '10@2'])];
const ENTRY = { term: 1, index: 1, kind: 'normal', data: new Uint8Array() } as const;

type Sent = Pick<Message, 'term'> & { readonly entries?: number; readonly readSequence?: number };

/** What a leader sends: an append with so many entries, or else a heartbeat. */
function lead(lookout: Lookout, from: string, meta = PROPHET, sent: Sent = { term: 1 }): void {
  const { term, entries, readSequence = 0 } = sent;
  const [own, other] = meta.replicas;
  const common = { from: own?.replicaId ?? 0, to: other?.replicaId ?? 0, term, commit: 0 };
  const message: Message =
    entries === undefined
      ? { ...common, type: 'heartbeat', readSequence }
      : {
          ...common,
          type: 'append',
          previous: { term: 0, index: 0 },
          entries: Array.from({ length: entries }, () => ENTRY),
        };
  lookout.hear(from, envelope(meta, message));
}

test('the sender with the highest term is the leader, even if an older leader still sends', () => {
  const lookout = new Lookout(new SeededRandom(1));
  assert.equal(lookout.find('prophet-leader'), undefined);
  lead(lookout, 'one', PROPHET, { term: 3 });
  lead(lookout, 'two', PROPHET, { term: 4 });
  lead(lookout, 'one', PROPHET, { term: 3 });
  assert.equal(lookout.find('prophet-leader'), 'two');
  assert.equal(lookout.find('shard-leader'), undefined);
});

test('the busiest leader is the one that sent most entries in its term', () => {
  const lookout = new Lookout(new SeededRandom(1));
  const [first, second] = SHARDS;
  lead(lookout, 'one', first, { term: 1, entries: 5 });
  lead(lookout, 'two', second, { term: 1, entries: 3 });
  assert.equal(lookout.find('busiest-leader'), 'one');
  lead(lookout, 'three', first, { term: 2, entries: 1 });
  assert.equal(lookout.find('busiest-leader'), 'two');
  const leaders = Array.from({ length: 50 }, () => lookout.find('shard-leader'));
  assert.deepEqual(new Set(leaders), new Set(['two', 'three']));
});

test('a follower is a node that responds to the busiest leader', () => {
  const lookout = new Lookout(new SeededRandom(1));
  const first = shardMeta(5, ['6@1', '7@2']);
  lead(lookout, 'one', first, { term: 2, entries: 1 });
  const answer = { type: 'append-response', from: 7, to: 6, index: 1 } as const;
  lookout.hear('three', envelope(first, { ...answer, term: 1 }));
  assert.equal(lookout.find('follower'), undefined);
  lookout.hear('two', envelope(first, { ...answer, term: 2 }));
  assert.equal(lookout.find('follower'), 'two');
});

test('an observed event is reported once to each waiter', () => {
  const lookout = new Lookout(new SeededRandom(1));
  const seen: string[] = [];
  for (const sight of ['reader', 'splitter', 'snapshot-sender', 'snapshot-receiver'] as const) {
    lookout.onNext(sight, (machine) => seen.push(`${sight} ${machine}`));
  }
  const [first] = SHARDS;
  lead(lookout, 'one', first, { term: 1 });
  assert.deepEqual(seen.splice(0), ['splitter one']);
  lead(lookout, 'one', first, { term: 1, readSequence: 1 });
  lead(lookout, 'one', first, { term: 1, readSequence: 2 });
  assert.deepEqual(seen.splice(0), ['reader one']);
  lookout.hearSnapshot('one', 'two');
  assert.deepEqual(seen.splice(0), ['snapshot-sender one', 'snapshot-receiver two']);
  lookout.onNext('reader', (machine) => seen.push(`again ${machine}`));
  lead(lookout, 'one', first, { term: 1, readSequence: 2 });
  assert.deepEqual(seen, []);
  lead(lookout, 'one', first, { term: 1, readSequence: 3 });
  assert.deepEqual(seen, ['again one']);
});
