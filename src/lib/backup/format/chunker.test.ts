import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { concatBytes, EMPTY, equalBytes, toHex, utf8 } from '../../kernel/bytes.ts';
import { between, type Random, SeededRandom } from '../../kernel/random.ts';
import { decodeEntries, type Entry, encodeEntries } from '../api/entries.ts';
import { type ChunkContent, Chunker } from './chunker.ts';

const CHUNK_BYTES = 2048;
const ALL_KEYS = { start: EMPTY, end: EMPTY };

function entriesWith(count: number, valueBytes: () => number): Entry[] {
  return Array.from({ length: count }, (_, index) => ({
    key: utf8(`user/${String(index).padStart(6, '0')}`),
    value: Buffer.alloc(valueBytes(), index),
  }));
}

function chunksOf(entries: readonly Entry[], random: Random, seed = 0): ChunkContent[] {
  const chunker = new Chunker({ range: ALL_KEYS, chunkBytes: CHUNK_BYTES, seed });
  const chunks: ChunkContent[] = [];
  for (let at = 0; at < entries.length;) {
    const end = at + random.below(200);
    chunks.push(...chunker.add(encodeEntries(entries.slice(at, end))));
    at = end;
  }
  return [...chunks, ...chunker.flush()];
}

const boundariesOf = (chunks: readonly ChunkContent[]) => chunks.map((one) => toHex(one.firstKey));

describe('Chunker', () => {
  it('keeps every entry, bounds the chunks, and ignores where pages end', () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const random = new SeededRandom(seed);
      const entries = entriesWith(between(random, 0, 500), () => random.below(2 ** (seed % 15)));
      const chunks = chunksOf(entries, random, seed);
      const joined = concatBytes(...chunks.map(({ content }) => content));
      assert.ok(equalBytes(joined, encodeEntries(entries)), `Seed ${seed}`);
      assert.deepEqual(boundariesOf(chunksOf(entries, random, seed)), boundariesOf(chunks));
      for (const { content, firstKey, keys } of chunks) {
        const inside = decodeEntries(content);
        assert.deepEqual([keys, toHex(firstKey)], [inside.length, toHex(inside[0]?.key ?? EMPTY)]);
        assert.ok(keys === 1 || content.length <= 4 * CHUNK_BYTES, `Seed ${seed}`);
      }
    }
  });

  it('reaches the average size with small and with large values', () => {
    for (const valueBytes of [0, 200]) {
      const entries = entriesWith(600_000 / (valueBytes + 20), () => valueBytes);
      const chunks = chunksOf(entries, new SeededRandom(1));
      const average = encodeEntries(entries).length / chunks.length;
      assert.ok(Math.abs(average / CHUNK_BYTES - 1) < 0.15, `The average is ${average}`);
    }
  });

  it('changes under 5 % of the bytes after 1 % of the keys in one range changed', () => {
    for (let seed = 1; seed <= 5; seed += 1) {
      const random = new SeededRandom(seed);
      const entries = entriesWith(5000, () => random.below(200));
      const known = new Set(chunksOf(entries, random, seed).map(({ content }) => toHex(content)));
      const from = random.below(4950);
      const changed = entries.flatMap((entry, index) => {
        if (index < from || index >= from + 50) return [entry];
        const resized = { ...entry, value: Buffer.alloc(random.below(200)) };
        const added = { ...resized, key: concatBytes(entry.key, utf8('+')) };
        return [resized, added].slice(0, random.below(3));
      });
      const fresh = chunksOf(changed, random, seed)
        .map(({ content }) => content)
        .filter((content) => !known.has(toHex(content)));
      const share = concatBytes(...fresh).length / encodeEntries(changed).length;
      assert.ok(share > 0 && share < 0.05, `Seed ${seed} changed a share of ${share}`);
    }
  });

  it('chooses other boundaries with another seed', () => {
    const random = new SeededRandom(1);
    const entries = entriesWith(500, () => 50);
    const [one, other] = [1, 2].map((seed) => boundariesOf(chunksOf(entries, random, seed)));
    assert.notDeepEqual(one, other);
  });

  it('rejects keys that are out of order, repeated, outside the shard or truncated', () => {
    const page = (...keys: string[]) =>
      encodeEntries(keys.map((key) => ({ key: utf8(key), value: utf8('value') })));
    const range = { start: utf8('b'), end: utf8('x') };
    for (const pages of [
      [page('d', 'c')],
      [page('cc', 'c')],
      [page('c', 'c')],
      [page('c'), page('c')],
      [page('a')],
      [page('c', 'x')],
      [page('c').subarray(0, -1)],
      [page('c').subarray(0, 2)],
    ]) {
      const chunker = new Chunker({ range, chunkBytes: CHUNK_BYTES, seed: 0 });
      assert.throws(() => pages.map((one) => chunker.add(one)), DecodeError);
    }
  });
});
