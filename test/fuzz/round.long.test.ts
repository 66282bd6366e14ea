import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ByteReader, ByteWriter } from '../../src/lib/kernel/byte-codec.ts';
import { UsageError } from '../harness/usage-error.ts';
import { bytesDecoder, isDecodeError } from './decoder.ts';
import { helpText, parseOptions } from './options.ts';
import { describeFinding, runRound } from './round.ts';
import { TARGETS } from './targets.ts';

const SAMPLE = new ByteWriter().u32(3).u8(1).finish();

/** A decoder of a number and a flag, with this fault in it. */
function faulty(decode: (reader: ByteReader) => readonly [number, number]) {
  return bytesDecoder('faulty', {
    samples: [SAMPLE],
    decode: (bytes) => decode(new ByteReader(bytes)),
    encode: ([number, flag]) => new ByteWriter().u32(number).u8(flag).finish(),
    isRejection: isDecodeError,
  });
}

const FAULTS: Readonly<Record<string, (reader: ByteReader) => readonly [number, number]>> = {
  'gives another value each time': (reader) => [reader.u32(), reader.u8() ^ 1],
  'throws what it does not declare': (reader) => {
    const number = reader.u32();
    if (number > 1000) throw new RangeError('Too many');
    return [number, reader.u8()];
  },
};

for (const [fault, decode] of Object.entries(FAULTS)) {
  test(`a decoder that ${fault} is detected, reproducibly from the same seed`, async () => {
    const finding = await runRound(faulty(decode), 7);
    assert.ok(finding);
    assert.match(
      describeFinding(finding),
      /Input: {2}hex \w+\nRepeat: npm run fuzz -- --only faulty/,
    );
    assert.equal((await runRound(faulty(decode), 7))?.input, finding.input);
  });
}

test('a decoder that allocates by an untrusted length is detected', async () => {
  const believing = faulty((reader) => {
    const number = reader.u32();
    if (number > 2 ** 30) Buffer.alloc(2 ** 26);
    return [number, reader.u8()];
  });
  // Which input it is in the end may differ: memory is also taken back in between.
  assert.match(String((await runRound(believing, 7))?.error), /bytes of memory/);
});

test('a correct decoder passes', async () => {
  assert.equal(
    await runRound(
      faulty((reader) => [reader.u32(), reader.u8()]),
      7,
    ),
    undefined,
  );
});

test('invalid options of a fuzz run are rejected with the cause', () => {
  const given = { targets: TARGETS, drawSeed: () => 5 };
  assert.partialDeepStrictEqual(parseOptions(['--duration', '5m'], given), {
    seed: 5,
    durationMs: 300_000,
  });
  for (const argv of [['--seed', '-1'], ['--only', 'x'], ['--duration', '5'], ['--what'], ['x']]) {
    assert.throws(() => parseOptions(argv, given), UsageError, argv.join(' '));
  }
  for (const { name } of TARGETS) assert.ok(helpText(TARGETS).includes(name));
});
