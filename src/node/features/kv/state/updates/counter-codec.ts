// Encodes the amount of an increment, and its outcome.

import type { BatchedResult } from '../../../../../lib/api/kv/kv-types.ts';
import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
} from '../../../../../lib/kernel/byte-codec.ts';
import { view } from '../../../../../lib/kernel/bytes.ts';

/** The new value of an increment, or the reason for its failure. */
export type CounterOutcome = Pick<BatchedResult, 'value' | 'failure'>;

/** The position in this list is stored. */
const FAILURES = [undefined, 'not-a-number', 'overflow'] as const;

export function writeCounter(writer: ByteWriter, value: bigint): ByteWriter {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigInt64BE(value);
  return writer.raw(bytes);
}

export function readCounter(reader: ByteReader): bigint {
  return view(reader.raw(8)).readBigInt64BE();
}

export function hasOutcome({ value, failure }: CounterOutcome): boolean {
  return value !== undefined || failure !== undefined;
}

export function writeOutcome(writer: ByteWriter, { value, failure }: CounterOutcome): void {
  writer.u8(FAILURES.indexOf(failure));
  if (value !== undefined) writeCounter(writer, value);
}

export function readOutcome(reader: ByteReader): CounterOutcome {
  const kind = reader.u8();
  if (kind >= FAILURES.length) throw new DecodeError(`Unknown outcome ${kind} of an increment`);
  const failure = FAILURES[kind];
  return failure === undefined ? { value: readCounter(reader) } : { failure };
}
