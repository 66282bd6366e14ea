// Generates well-formed messages with hostile values in a few fields. Byte mutations rarely survive
// protobuf's length checks, whereas this delivers a term of 2^53 - 1 or a name with a lone
// surrogate to the code that uses it.

import * as fc from 'fast-check';
import type { MessageCodec } from '../../src/lib/wire/protobuf/message-codec.ts';
import { mutatedBytes } from './mutations.ts';

const CHANGES_MAX = 3;

/** Generates encoded frames of one type: some with hostile fields, and some with corrupt bytes. */
export function mutatedFrames<Init, Frame extends Init & object>(
  codec: MessageCodec<Init, Frame>,
  samples: readonly Uint8Array[],
): fc.Arbitrary<Uint8Array> {
  const change = fc.tuple(fc.nat(), fc.nat());
  const changed = fc
    .tuple(fc.constantFrom(...samples), fc.array(change, { maxLength: CHANGES_MAX }))
    .map(([sample, changes]) => {
      const frame = codec.decode(sample);
      for (const [place, value] of changes) spoil(frame, place, value);
      return encoded(codec, frame) ?? sample;
    });
  return fc.oneof(
    { weight: 4, arbitrary: changed },
    { weight: 1, arbitrary: mutatedBytes(samples) },
  );
}

/** Returns undefined if encoding fails, as for a negative number in an unsigned field. */
function encoded<Init>(codec: MessageCodec<Init, unknown>, frame: Init): Uint8Array | undefined {
  try {
    return codec.encode(frame);
  } catch {
    return undefined;
  }
}

interface Place {
  readonly value: unknown;
  readonly put: (value: unknown) => void;
}

/** Sets one field to a hostile value. `place` selects the field, and `value` the value. */
export function spoil(frame: object, place: number, value: number): void {
  const places = [...placesIn(frame)];
  const chosen = places[place % places.length];
  if (chosen === undefined) return;
  const values = hostileValues(chosen.value);
  chosen.put(values[value % values.length]);
}

/** Yields every field and list item, recursively. */
function* placesIn(holder: object): Generator<Place> {
  for (const [name, value] of Object.entries(holder)) {
    // Neither the case name of a oneof nor an absent field is transmitted.
    if (name === 'case' || value === undefined) continue;
    yield { value, put: (next) => Reflect.set(holder, name, next) };
    if (typeof value === 'object' && value !== null && !(value instanceof Uint8Array)) {
      yield* placesIn(value);
    }
  }
}

function hostileValues(value: unknown): readonly unknown[] {
  if (typeof value === 'number') {
    const small = [0, 1, 2, 3, 2 ** 31 - 1, 2 ** 32 - 1, 2 ** 32];
    const large = [2 ** 52, 2 ** 53 - 2, 2 ** 53 - 1, 2 ** 53];
    const near = [value + 1, value + 1000, Math.max(0, value - 1)];
    return [...small, ...large, ...near, -1, 0.5, Number.NaN, Number.POSITIVE_INFINITY];
  }
  if (typeof value === 'boolean') return [!value];
  if (typeof value === 'string') {
    const long = `a${'\u{1f600}'.repeat(3000)}`;
    return ['', '\0', '__proto__', 'toString', `${value}x`, '\n', long, '[', '256.1.1.1:99999'];
  }
  if (value instanceof Uint8Array) {
    const flipped = value.map((byte) => byte ^ 1);
    const lengths = [0, 1, 15, 16, 17, 5000, 10_000].map((length) =>
      new Uint8Array(length).fill(0xff),
    );
    return [...lengths, flipped, value.subarray(1), Uint8Array.from([...value, 0])];
  }
  if (Array.isArray(value)) {
    const many = Array.from({ length: 300 }, () => value).flat();
    return [[], value.slice(1), [...value, ...value], value.toReversed(), many];
  }
  return [undefined];
}
