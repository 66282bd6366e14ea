// The wrapper in which a command carries the leader's timestamp for the shard clock (ADR 0051).

import { readU64 } from '../../../../../lib/kernel/byte-codec.ts';
import { view } from '../../../../../lib/kernel/bytes.ts';
import { commandWriter, KIND, kindOf } from '../commands.ts';

const TIMESTAMP_AT = 2;
const COMMAND_AT = TIMESTAMP_AT + 8;
/** Low enough that adding a TTL stays exact. */
const TIMESTAMP_MAX = 2 ** 52;

/** With an empty command, the timestamp only advances the clock. */
export function withTimestamp(timestamp: number, command: Uint8Array): Uint8Array {
  const writer = commandWriter(KIND.timestamped, COMMAND_AT + command.length);
  return writer.u64(timestamp).raw(command).finish();
}

/** The inverse of `withTimestamp`. Undefined for any other command and for malformed input. */
export function readTimestamped(
  bytes: Uint8Array,
): { readonly timestamp: number; readonly command: Uint8Array } | undefined {
  if (kindOf(bytes) !== KIND.timestamped || bytes.length < COMMAND_AT) return undefined;
  const timestamp = readU64(view(bytes), TIMESTAMP_AT);
  return timestamp > TIMESTAMP_MAX ? undefined : { timestamp, command: bytes.subarray(COMMAND_AT) };
}
