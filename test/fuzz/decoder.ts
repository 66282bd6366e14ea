// What every decoder owes: it gives a value that survives being encoded and decoded again, or it
// throws the error that it names. Never another one, and never more memory than the input accounts
// for: a length of 2^31 in ten bytes must not be believed.

import assert from 'node:assert/strict';
import { getHeapStatistics } from 'node:v8';
import type { Arbitrary } from 'fast-check';
import { DecodeError } from '../../src/kernel/byte-codec.ts';
import { CorruptionError } from '../../src/kernel/corruption.ts';
import { type ErrorCode, MatrixError } from '../../src/kernel/errors.ts';
import { mutatedBytes, mutatedText } from './mutations.ts';
import { type Target, target } from './target.ts';

export interface Decoder<Input, Value> {
  readonly samples: readonly Input[];
  readonly decode: (input: Input) => Value;
  /** Left out where nothing writes what is read. */
  readonly encode?: (value: Value) => Input;
  readonly isRejection: (error: unknown) => boolean;
  /** Default: the samples, changed unit by unit. */
  readonly input?: Arbitrary<Input>;
}

const RUNS = 1000;
/**
 * Objects take more room than the bytes that they are read from, an empty byte string above all.
 */
const MEMORY_PER_UNIT = 400;
/** For what is thrown away again at once. Little beside a length of 2^31 that is believed. */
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
