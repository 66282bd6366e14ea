// The contract of every decoder: it returns a value that survives an encode and decode round trip,
// or throws its documented error. It throws nothing else, and its memory use is proportional to the
// input: it must not trust a length of 2^31 in a ten-byte input.

import assert from 'node:assert/strict';
import { getHeapStatistics } from 'node:v8';
import type { Arbitrary } from 'fast-check';
import { DecodeError } from '../../src/lib/kernel/byte-codec.ts';
import { CorruptionError } from '../../src/lib/kernel/corruption.ts';
import { type ErrorCode, MatrixError } from '../../src/lib/kernel/errors.ts';
import { mutatedBytes, mutatedText } from './mutations.ts';
import { type Target, target } from './target.ts';

export interface Decoder<Input, Value> {
  readonly samples: readonly Input[];
  readonly decode: (input: Input) => Value;
  /** Omitted if the format has no encoder. */
  readonly encode?: (value: Value) => Input;
  readonly isRejection: (error: unknown) => boolean;
  /** Defaults to mutations of the samples. */
  readonly input?: Arbitrary<Input>;
}

const RUNS = 1000;
/** Decoded objects are larger than their encoding, especially empty byte strings. */
const MEMORY_PER_UNIT = 400;
/** An allowance for short-lived garbage. It is small compared with an allocation of 2^31 bytes. */
const MEMORY_SPARE = 2 ** 24;

export function bytesDecoder<Value>(name: string, decoder: Decoder<Uint8Array, Value>): Target {
  const show = (input: Uint8Array): string => `hex ${Buffer.from(input).toString('hex')}`;
  return decoderTarget(name, decoder, {
    input: decoder.input ?? mutatedBytes(decoder.samples),
    show,
  });
}

export function textDecoder<Value>(name: string, decoder: Decoder<string, Value>): Target {
  const show = (input: string): string => JSON.stringify(input);
  return decoderTarget(name, decoder, {
    input: decoder.input ?? mutatedText(decoder.samples),
    show,
  });
}

function decoderTarget<Input extends { readonly length: number }, Value>(
  name: string,
  decoder: Decoder<Input, Value>,
  inputs: { readonly input: Arbitrary<Input>; readonly show: (input: Input) => string },
): Target {
  return target<Input>({
    ...inputs,
    name,
    runs: RUNS,
    open: () => {
      for (const sample of decoder.samples) {
        assert.notEqual(read(decoder, sample), undefined, 'A sample is refused');
      }
      return { take: (input) => check(decoder, input) };
    },
  });
}

function check<Input extends { readonly length: number }, Value>(
  decoder: Decoder<Input, Value>,
  input: Input,
): void {
  const before = memoryUsed();
  const read1 = read(decoder, input);
  const taken = memoryUsed() - before;
  const takenMax = MEMORY_SPARE + MEMORY_PER_UNIT * input.length;
  assert.ok(taken <= takenMax, `${input.length} bytes took ${taken} bytes of memory`);
  if (read1 === undefined || decoder.encode === undefined) return;
  const again = decoder.decode(decoder.encode(read1.value));
  assert.deepEqual(again, read1.value, 'Encoded and decoded again it is another value');
}

function read<Input, Value>(
  { decode, isRejection }: Decoder<Input, Value>,
  input: Input,
): { readonly value: Value } | undefined {
  try {
    return { value: decode(input) };
  } catch (error) {
    if (isRejection(error)) return undefined;
    throw error;
  }
}

function memoryUsed(): number {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  return heap + external;
}

export function isDecodeError(error: unknown): boolean {
  return error instanceof DecodeError;
}

export function isDamage(error: unknown): boolean {
  return error instanceof CorruptionError;
}

export function refusesWith(...codes: readonly ErrorCode[]): (error: unknown) => boolean {
  return (error) => error instanceof MatrixError && codes.includes(error.code);
}
