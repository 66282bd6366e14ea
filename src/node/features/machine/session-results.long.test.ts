import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ByteReader, ByteWriter, DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { utf8 } from '../../../lib/kernel/bytes.ts';
import { chance, SeededRandom } from '../../../lib/kernel/random.ts';
import { SESSION_BYTES_MAX, SESSION_WINDOW_MAX, SessionResults } from './session-results.ts';

function recordOf(answers: SessionResults): Uint8Array {
  const writer = new ByteWriter(answers.recordBytes);
  answers.write(writer);
  return writer.finish();
}

function readFrom(record: Uint8Array): SessionResults {
  const reader = new ByteReader(record);
  return SessionResults.read(reader, reader.u64());
}

test('SessionResults keeps unacknowledged results, and encodes the same with or without reloads', () => {
  for (let seed = 1; seed <= 50; seed += 1) {
    const random = new SeededRandom(seed);
    const answers = new SessionResults();
    let restarted = new SessionResults();
    const expected = new Map<number, string>();
    let below = 0;
    for (let step = 0; step < 500; step += 1) {
      // Calls of a busy client arrive in any order, each once.
      const sequence = below + random.below(60);
      if (!expected.has(sequence)) {
        const text = 'x'.repeat(random.below(30));
        expected.set(sequence, text);
        for (const one of [answers, restarted]) one.add(sequence, utf8(text));
      }
      if (chance(random, 1, 4)) {
        below += random.below(20);
        for (const one of [answers, restarted]) one.acknowledge(below);
      }
      if (chance(random, 1, 10)) restarted = readFrom(recordOf(restarted));
      assert.deepEqual(recordOf(restarted), recordOf(answers));
      assert.equal(answers.acknowledgedBelow, below);
      for (const [known, text] of expected) {
        if (known >= below) assert.deepEqual(answers.get(known), utf8(text));
      }
    }
  }
});

test('SessionResults drops acknowledged results, so its record does not keep growing', () => {
  const answers = new SessionResults();
  for (let sequence = 0; sequence < 10 * SESSION_WINDOW_MAX; sequence += 1) {
    assert.ok(!answers.isFull(sequence));
    answers.add(sequence, utf8('answer'));
    answers.acknowledge(sequence - 100);
  }
  assert.ok(answers.recordBytes < 3_000, `${answers.recordBytes} bytes`);
});

test('SessionResults rejects a record with two results for one request', () => {
  const twice = new ByteWriter().u64(0).u32(2);
  for (const text of ['one', 'two']) twice.u64(7).bytes(utf8(text));
  assert.throws(() => readFrom(twice.finish()), DecodeError);
});

test('an unacknowledged request with a high sequence number does not retain all later results', () => {
  const answers = new SessionResults();
  answers.add(1e12, utf8('answer'));
  let taken = 0;
  for (let sequence = 1; sequence < 3 * SESSION_WINDOW_MAX; sequence += 1) {
    if (answers.isFull(sequence)) break;
    answers.add(sequence, utf8('answer'));
    answers.acknowledge(sequence);
    taken += 1;
  }
  assert.ok(
    answers.recordBytes < 2 * SESSION_BYTES_MAX,
    `${taken} taken, ${answers.recordBytes} bytes`,
  );
});

test('acknowledged results do not count towards the limit for an earlier request', () => {
  const answers = new SessionResults();
  answers.add(69, utf8('answer'));
  for (let sequence = 1; sequence < 60; sequence += 1) {
    assert.ok(!answers.isFull(sequence));
    answers.add(sequence, new Uint8Array(10_000));
    answers.acknowledge(sequence);
  }
  assert.ok(!answers.isFull(1), 'only calls 59 and 69 are unacknowledged');
});
