// The fast path for decoding an unconditional put, which reads the fields in place. Most writes are
// such puts, and `decodeCommand` would double the cost of applying them.

import { readU64 } from '../../../../lib/kernel/byte-codec.ts';
import { CLIENT_ID_BYTES, type SessionStamp } from '../../../../lib/kernel/write-session.ts';
import { KIND, kindOf, PRECONDITION } from './commands.ts';

export interface FastPut extends SessionStamp {
  readonly generation: number;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Field offsets in the output of `encodeCommand`, after the version and kind bytes. */
const GENERATION_AT = 2;
const CLIENT_AT = GENERATION_AT + 8;
const SEQUENCE_AT = CLIENT_AT + CLIENT_ID_BYTES;
const ACKNOWLEDGED_AT = SEQUENCE_AT + 8;
const PRECONDITION_AT = ACKNOWLEDGED_AT + 8;
const KEY_LENGTH_AT = PRECONDITION_AT + 1;
const KEY_AT = KEY_LENGTH_AT + 4;

/** Returns undefined for any other command and for malformed input. */
export function readFastPut(command: Buffer): FastPut | undefined {
  if (command.length < KEY_AT + 4) return undefined;
  if (kindOf(command) !== KIND.put) return undefined;
  if (command[PRECONDITION_AT] !== PRECONDITION.none) return undefined;
  const keyEnd = KEY_AT + command.readUInt32BE(KEY_LENGTH_AT);
  const valueAt = keyEnd + 4;
  if (valueAt > command.length) return undefined;
  if (valueAt + command.readUInt32BE(keyEnd) !== command.length) return undefined;
  const generation = readU64(command, GENERATION_AT);
  const sequence = readU64(command, SEQUENCE_AT);
  const acknowledgedBelow = readU64(command, ACKNOWLEDGED_AT);
  if (Math.max(generation, sequence, acknowledgedBelow) > Number.MAX_SAFE_INTEGER) return undefined;
  const clientId = command.subarray(CLIENT_AT, SEQUENCE_AT);
  const key = command.subarray(KEY_AT, keyEnd);
  const value = command.subarray(valueAt);
  return { generation, clientId, sequence, acknowledgedBelow, key, value };
}
