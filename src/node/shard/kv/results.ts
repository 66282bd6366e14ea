// The encoded result of a command, which the session stores and the proposer receives. A rejection
// is also a result, and means that this command was NOT applied.

import { assert } from '../../../kernel/assert.ts';
import { ByteReader, ByteWriter, writeU64 } from '../../../kernel/byte-codec.ts';
import type { BatchedResult, BatchResult, WriteResult } from '../../../kernel/kv-types.ts';

export type CommandResult =
  | ({ readonly type: 'written' } & WriteResult)
  /** The generation has changed, or the key is outside the shard's range. */
  | { readonly type: 'epoch-not-match' }
  /** The session may have been evicted. A new client id must be above `floor` (16 bytes). */
  | { readonly type: 'session-expired'; readonly floor: Uint8Array }
  /** A duplicate of a call whose result the client has already acknowledged. */
  | { readonly type: 'stale-duplicate' }
  /** Too many unacknowledged calls in one session. */
  | { readonly type: 'session-full' }
  /** A command that this version cannot decode. */
  | { readonly type: 'bad-command' }
  | { readonly type: 'split-done' }
  | ({ readonly type: 'batch-written' } & BatchResult)
  /** The keys of the batch span shards. This is permanent, because shards never merge. */
  | { readonly type: 'keys-apart' }
  /** A client's write reached a shard that is being restored. */
  | { readonly type: 'restoring' }
  /** The shard executed a restore command, or ignored it because of its phase. */
  | { readonly type: 'restore-done' };

const KINDS = [
  'written',
  'epoch-not-match',
  'session-expired',
  'stale-duplicate',
  'session-full',
  'bad-command',
  'split-done',
  'batch-written',
  'keys-apart',
  'restoring',
  'restore-done',
] as const;

/** The size of `written`, by far the most common result: a kind, two flags and a version. */
const WRITTEN_BYTES = 11;
/** Per-write flags in the result of a batch. */
const HELD = 1;
const EXISTED = 2;

/** The fast path of `encodeResult` for `written`. */
export function encodeWritten({ applied, existed, version }: WriteResult): Uint8Array {
  const bytes = Buffer.allocUnsafe(WRITTEN_BYTES);
  bytes[0] = KINDS.indexOf('written');
  bytes[1] = Number(applied);
  bytes[2] = Number(existed);
  writeU64(bytes, version, 3);
  return bytes;
}

export function encodeResult(result: CommandResult): Uint8Array {
  if (result.type === 'written') return encodeWritten(result);
  const writer = new ByteWriter().u8(KINDS.indexOf(result.type));
  if (result.type === 'batch-written') writeBatchResult(writer, result);
  if (result.type === 'session-expired') writer.raw(result.floor);
  return writer.finish();
}

/** Results come from this process or from a checksummed record, so a malformed one is a bug. */
export function decodeResult(bytes: Uint8Array): CommandResult {
  const reader = new ByteReader(bytes);
  const kind = KINDS[reader.u8()];
  assert(kind !== undefined, 'Command result has an unknown kind');
  switch (kind) {
    case 'written':
      return {
        type: kind,
        applied: reader.bool(),
        existed: reader.bool(),
        version: reader.u64(),
      };
    case 'batch-written':
      return { type: kind, ...readBatchResult(reader) };
    case 'session-expired':
      return { type: kind, floor: reader.rest() };
    default:
      return { type: kind };
  }
}

/**
 * Compact, because the session stores it until the client acknowledges it: one flag byte per write,
 * then one shared version if the batch was applied, or else the version of every key.
 */
function writeBatchResult(writer: ByteWriter, { applied, results }: BatchResult): void {
  writer.bool(applied).u32(results.length);
  for (const { conditionHeld, existed } of results) {
    writer.u8((conditionHeld ? HELD : 0) + (existed ? EXISTED : 0));
  }
  const versions = results.map(({ version }) => version);
  for (const version of applied ? versions.slice(0, 1) : versions) writer.u64(version);
}

function readBatchResult(reader: ByteReader): BatchResult {
  const applied = reader.bool();
  const flags = [...reader.raw(reader.u32())];
  const common = applied && flags.length > 0 ? reader.u64() : undefined;
  const results = flags.map((flag): BatchedResult => {
    const version = common ?? reader.u64();
    return { conditionHeld: (flag & HELD) !== 0, existed: (flag & EXISTED) !== 0, version };
  });
  return { applied, results };
}
