// The encoded result of a command, which the session stores and the proposer receives. A rejection
// is also a result, and means that this command was NOT applied.

import type { BatchedResult, BatchResult, WriteResult } from '../../../../lib/api/kv/kv-types.ts';
import { assert } from '../../../../lib/kernel/assert.ts';
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  writeU64,
} from '../../../../lib/kernel/byte-codec.ts';
import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import { type Binding, readBindings, writeBindings } from './expiry/expiry-commands.ts';
import { hasOutcome, readOutcome, writeOutcome } from './updates/counter-codec.ts';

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
  /** The keys of the batch span shards at this generation. */
  | { readonly type: 'keys-apart' }
  /** A client's write reached a shard that is being restored. */
  | { readonly type: 'restoring' }
  /** The shard executed a restore command, or ignored it because of its phase. */
  | { readonly type: 'restore-done' }
  /** Another transaction holds a lock on one of the keys. */
  | { readonly type: 'locked' }
  /** The value has outgrown the padding of a touch. */
  | { readonly type: 'value-grown' }
  /** The shard holds as many locks and commit records as it may. */
  | { readonly type: 'transactions-full' }
  /** The keys are locked if all conditions held. `lastVersion` is the shard's version counter. */
  | {
      readonly type: 'prepared';
      readonly results: readonly BatchedResult[];
      readonly lastVersion: number;
    }
  /** A duplicate of a prepare. Its results are not stored, because they would fill the session. */
  | { readonly type: 'prepared-before' }
  /** This very command committed the transaction. Its duplicates get `batch-written`. */
  | ({ readonly type: 'committed' } & BatchResult)
  /** The transaction can never commit. `floor` is the shard's session floor. */
  | { readonly type: 'aborted'; readonly floor: Uint8Array }
  /** The version of a committed transaction, or `NOT_COMMITTED`. */
  | { readonly type: 'outcome'; readonly version: number }
  /** The transaction holds no lock in this range any more. */
  | ({ readonly type: 'resolved' } & KeyRange)
  | { readonly type: 'forgotten' }
  /** A command that has nothing to report. */
  | { readonly type: 'done' }
  | { readonly type: 'expired'; readonly keys: number }
  /** One step of a range deletion. `next` is empty after the last. */
  | { readonly type: 'deleted'; readonly keys: number; readonly next: Uint8Array }
  /** The lease was granted or renewed. */
  | { readonly type: 'lease'; readonly version: number; readonly ttlMs: number }
  /** The lease has ended, or never existed. */
  | { readonly type: 'lease-not-found' }
  | LeaseEnd
  /** The leader has not proposed a revocation, because its caller may not write these keys. */
  | { readonly type: 'lease-forbidden'; readonly bindings: readonly Binding[] }
  /** The lease cannot take the keys of the batch. */
  | { readonly type: 'lease-full'; readonly bindings: readonly Binding[] };

/** The bindings are final. The caller deletes their keys, and then drops the lease. */
export interface LeaseEnd {
  readonly type: 'lease-ended';
  readonly bindings: readonly Binding[];
  /** An expiry with `isMarked` ended the lease. Such a result is stored as `lease-expired`. */
  readonly isExpired: boolean;
}

/** The position in this list is stored, so new entries go at the end. */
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
  'locked',
  'transactions-full',
  'prepared',
  'prepared-before',
  'committed',
  'aborted',
  'outcome',
  'resolved',
  'forgotten',
  'done',
  'expired',
  'lease',
  'lease-not-found',
  'lease-ended',
  'lease-full',
  'deleted',
  'lease-forbidden',
  'lease-expired',
  'value-grown',
] as const;

/** The size of `written`, by far the most common result: a kind, two flags and a version. */
const WRITTEN_BYTES = 11;
/** Per-write flags in the result of a batch. */
const HELD = 1;
const EXISTED = 2;
const HAS_OWN_VERSION = 4;
const IS_INCREMENT = 8;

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
  const kind = result.type === 'lease-ended' && result.isExpired ? 'lease-expired' : result.type;
  const writer = new ByteWriter().u8(KINDS.indexOf(kind));
  switch (result.type) {
    case 'batch-written':
    case 'committed':
      writeBatchResult(writer, result);
      break;
    case 'prepared':
      writeBatchResult(writer.u64(result.lastVersion), { applied: false, results: result.results });
      break;
    case 'session-expired':
    case 'aborted':
      writer.raw(result.floor);
      break;
    case 'outcome':
      writer.u64(result.version);
      break;
    case 'resolved':
      writer.bytes(result.start).bytes(result.end);
      break;
    case 'expired':
      writer.u32(result.keys);
      break;
    case 'deleted':
      writer.u32(result.keys).raw(result.next);
      break;
    case 'lease':
      writer.u64(result.version).u64(result.ttlMs);
      break;
    case 'lease-ended':
    case 'lease-forbidden':
    case 'lease-full':
      writeBindings(writer, result.bindings);
      break;
    default:
  }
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
    case 'committed':
      return { type: kind, ...readBatchResult(reader) };
    case 'prepared':
      return { type: kind, lastVersion: reader.u64(), results: readBatchResult(reader).results };
    case 'session-expired':
    case 'aborted':
      return { type: kind, floor: reader.rest() };
    case 'outcome':
      return { type: kind, version: reader.u64() };
    case 'resolved':
      return { type: kind, start: reader.bytes(), end: reader.bytes() };
    case 'expired':
      return { type: kind, keys: reader.u32() };
    case 'deleted':
      return { type: kind, keys: reader.u32(), next: reader.rest() };
    case 'lease':
      return { type: kind, version: reader.u64(), ttlMs: reader.u64() };
    case 'lease-ended':
    case 'lease-expired':
      return {
        type: 'lease-ended',
        bindings: readBindings(reader),
        isExpired: kind !== 'lease-ended',
      };
    case 'lease-forbidden':
    case 'lease-full':
      return { type: kind, bindings: readBindings(reader) };
    default:
      return { type: kind };
  }
}

/** Decodes a result from another node, which may be malformed. Throws DecodeError. */
export function decodeRemoteResult(bytes: Uint8Array): CommandResult {
  if ((bytes[0] ?? KINDS.length) >= KINDS.length) throw new DecodeError('Unknown kind of result');
  return decodeResult(bytes);
}

/**
 * Compact, because the session stores it until the client acknowledges it: one flag byte per write,
 * then one shared version if the batch was applied, then the version of every key that differs,
 * then the outcome of every increment.
 */
function writeBatchResult(writer: ByteWriter, { applied, results }: BatchResult): void {
  const highest = results.reduce((max, { version }) => Math.max(max, version), 0);
  const shared = applied && results.length > 0 ? highest : undefined;
  writer.bool(applied).u32(results.length);
  for (const result of results) {
    const { conditionHeld, existed, version } = result;
    const kind = hasOutcome(result) ? IS_INCREMENT : 0;
    const own = applied && version !== shared ? HAS_OWN_VERSION : 0;
    writer.u8((conditionHeld ? HELD : 0) + (existed ? EXISTED : 0) + own + kind);
  }
  if (shared !== undefined) writer.u64(shared);
  for (const { version } of results) if (version !== shared) writer.u64(version);
  for (const result of results) if (hasOutcome(result)) writeOutcome(writer, result);
}

function readBatchResult(reader: ByteReader): BatchResult {
  const applied = reader.bool();
  const flags = [...reader.raw(reader.u32())];
  const shared = applied && flags.length > 0 ? reader.u64() : undefined;
  const found = flags.map((flag): BatchedResult => {
    const version = shared === undefined || (flag & HAS_OWN_VERSION) !== 0 ? reader.u64() : shared;
    return { conditionHeld: (flag & HELD) !== 0, existed: (flag & EXISTED) !== 0, version };
  });
  const results = found.map((one, at) =>
    ((flags[at] ?? 0) & IS_INCREMENT) === 0 ? one : { ...one, ...readOutcome(reader) },
  );
  return { applied, results };
}
