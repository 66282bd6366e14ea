// Generates almost valid inputs by mutating valid samples in a few places. A decoder rejects random
// noise at the first byte, whereas a sample with a truncation, a repetition or an extreme number
// reaches deep code paths. Mutations work on lists of units, which are bytes or characters.

import * as fc from 'fast-check';

/** Changes one list of units into another. */
type Mutation = (units: readonly number[]) => readonly number[];

interface Material {
  readonly samples: readonly (readonly number[])[];
  /** The exclusive upper bound of a unit. */
  readonly unitMax: number;
  /** Short sequences of units that are known to trigger bugs. */
  readonly morsels: readonly (readonly number[])[];
}

const MUTATIONS_MAX = 4;
/** Repetition makes inputs grow, and longer inputs than this add no coverage. */
const UNITS_MAX = 64 * 1024;

export function mutatedBytes(samples: readonly Uint8Array[]): fc.Arbitrary<Uint8Array> {
  const lists = samples.map((sample) => [...sample]);
  return mutated({ samples: lists, unitMax: 0x100, morsels: BYTE_MORSELS }).map((units) =>
    Uint8Array.from(units),
  );
}

/** The text may contain lone surrogates. */
export function mutatedText(samples: readonly string[]): fc.Arbitrary<string> {
  const lists = samples.map(unitsOf);
  return mutated({ samples: lists, unitMax: 0x1_0000, morsels: TEXT_MORSELS.map(unitsOf) }).map(
    (units) => units.map((unit) => String.fromCharCode(unit)).join(''),
  );
}

function mutated(material: Material): fc.Arbitrary<readonly number[]> {
  const sample = fc.constantFrom(...material.samples);
  const mutations = fc.array(anyMutation(material), { maxLength: MUTATIONS_MAX });
  return fc
    .tuple(sample, mutations)
    .map(([start, changes]) =>
      changes.reduce((units, change) => change(units).slice(0, UNITS_MAX), start),
    );
}

function anyMutation({ samples, unitMax, morsels }: Material): fc.Arbitrary<Mutation> {
  const at = fc.nat();
  const length = fc.integer({ min: 1, max: 16 });
  const unit = fc.nat(unitMax - 1);
  const morsel = fc.constantFrom(...morsels);
  const replaced = fc.oneof(
    unit.map((one) => [one]),
    morsel,
  );
  return fc.oneof(
    fc.tuple(at, replaced).map(([place, by]) => splice(place, by.length, by)),
    fc.tuple(at, morsel).map(([place, by]) => splice(place, 0, by)),
    fc.tuple(at, length).map(([place, count]) => splice(place, count, [])),
    fc.tuple(at, fc.array(unit, { maxLength: 8 })).map(([place, by]) => splice(place, 0, by)),
    at.map(cutOff),
    fc.tuple(at, length, fc.integer({ min: 2, max: 200 })).map(repeat),
    fc.tuple(at, fc.constantFrom(...samples), at).map(joined),
  );
}

function splice(at: number, count: number, by: readonly number[]): Mutation {
  return (units) => units.toSpliced(placeIn(units, at), count, ...by);
}

function cutOff(at: number): Mutation {
  return (units) => units.slice(0, placeIn(units, at));
}

/** Joins the head of one input with the tail of another. */
function joined([at, other, from]: readonly [number, readonly number[], number]): Mutation {
  return (units) => [...cutOff(at)(units), ...other.slice(placeIn(other, from))];
}

function repeat([at, length, times]: readonly [number, number, number]): Mutation {
  return (units) => {
    const place = placeIn(units, at);
    const part = units.slice(place, place + length);
    return units.toSpliced(place, 0, ...Array.from({ length: times }, () => part).flat());
  };
}

function placeIn(units: readonly number[], at: number): number {
  return at % (units.length + 1);
}

function unitsOf(text: string): readonly number[] {
  return Array.from({ length: text.length }, (_, at) => text.charCodeAt(at));
}

/** Boundary values of 32-bit, 64-bit and safe integers. */
const BORDERS = [
  0n,
  1n,
  2n ** 31n - 1n,
  2n ** 31n,
  2n ** 32n - 1n,
  2n ** 32n,
  2n ** 53n - 1n,
  2n ** 53n,
  2n ** 63n,
  2n ** 64n - 1n,
];

const BYTE_MORSELS = [
  ...BORDERS.map(bigEndian),
  ...BORDERS.filter((border) => border < 2n ** 32n).map((border) => bigEndian(border).slice(4)),
  ...BORDERS.map(varint),
  ...[Number.NaN, -1, Number.POSITIVE_INFINITY].map((double) => [
    ...new Uint8Array(Float64Array.of(double).buffer),
  ]),
  // Invalid UTF-8: a lone surrogate, an overlong zero and a truncated character.
  [0xed, 0xa0, 0x80],
  [0xc0, 0x80],
  [0xf0, 0x9f, 0x98],
];

const TEXT_MORSELS = [
  ...BORDERS.map(String),
  '-1',
  '1e999',
  'NaN',
  'null',
  '0x10',
  '1.5',
  '\ud83d',
  '\udc00',
  '\0',
  '\r\n',
  '\ufeff',
  '%',
  '%zz',
  '%00',
  '%FF',
  '%ED%A0%80',
  '"',
  '\\',
  '\\ud800',
  '{',
  '[',
  ',',
  '=',
  ':',
  '&',
  '__proto__',
  'constructor',
  '..',
  '/',
  '?',
  '#',
  '@',
  '[::1]',
  '{"a":',
  '[[[[',
];

function bigEndian(number: bigint): readonly number[] {
  return Array.from({ length: 8 }, (_, at) => Number((number >> BigInt(56 - 8 * at)) & 0xffn));
}

function varint(number: bigint): readonly number[] {
  const low = Number(number & 0x7fn);
  return number < 0x80n ? [low] : [low | 0x80, ...varint(number >> 7n)];
}
