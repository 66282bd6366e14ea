import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHex } from '../../../lib/kernel/bytes.ts';
import { compareHashes, type ReplicaHash } from './hash-verdict.ts';

/** `a` and `b` are hashes, `?` was not heard; an upper-case letter belongs to a learner. */
function replicas(text: string): ReplicaHash[] {
  return [...text].map((letter, at) => ({
    replicaId: at + 1,
    isVoter: letter === letter.toLowerCase(),
    hash: letter === '?' ? undefined : Buffer.from(letter.toLowerCase()),
  }));
}

const TABLE: readonly [heard: string, verdict: string][] = [
  ['aaa', 'equal'],
  ['a', 'equal'],
  ['aaA', 'equal'],
  ['aa?', 'incomplete'],
  ['???', 'incomplete'],
  ['aab', 'different, a'],
  ['baa', 'different, a'],
  ['aabbb', 'different, b'],
  ['aaB', 'different, a'],
  ['ab?', 'different'],
  ['ab', 'different'],
  ['abc', 'different'],
  // A learner counts in no majority.
  ['aAbb?', 'different'],
  ['abB', 'different'],
];

test('a replica is declared corrupt only if a majority of the voters agree on another hash', () => {
  for (const [heard, expected] of TABLE) {
    const verdict = compareHashes(replicas(heard));
    const majority = verdict.type === 'different' ? verdict.majority : undefined;
    const name = majority === undefined ? '' : `, ${Buffer.from(majority).toString()}`;
    assert.equal(verdict.type + name, expected, heard);
  }
});

test('a mismatch report lists the result of each replica', () => {
  const verdict = compareHashes(replicas('ab?'));
  assert.deepEqual(verdict.type === 'different' ? verdict.hashes : {}, {
    1: toHex(Buffer.from('a')),
    2: toHex(Buffer.from('b')),
    3: 'not reported',
  });
});
