// The commands in a shard's log: single writes, atomic batches and splits. Each command starts with
// a version byte and a kind byte.
//
// A replica that does not know a kind returns `bad-command` while the others apply it, and so
// diverges. A new kind therefore needs a new cluster version (ADR 0040).
//
// A command carries everything needed to apply it: the generation it was addressed to, and the
// session stamp that makes it exactly-once (ADR 0005). `decodeCommand` validates all input.

import { bytesOf, describeKey, haveOneLease, repeatedKey } from '../../../../lib/api/kv/batches.ts';
import type {
  BatchEntry,
  KeyPut,
  KeyWrite,
  Precondition,
} from '../../../../lib/api/kv/kv-types.ts';
import type { LeaseId } from '../../../../lib/api/kv/lease-id.ts';
import { checkEncodedTtl } from '../../../../lib/backup/api/entries.ts';
import { ByteReader, ByteWriter, DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { CLIENT_ID_BYTES, type SessionStamp } from '../../../../lib/kernel/write-session.ts';
import {
  decodeSplit,
  encodeSplit,
  isSplit,
  type SplitCommand,
} from '../../machine/split-command.ts';
import { readCounter, writeCounter } from './updates/counter-codec.ts';

export interface WriteHeader {
  readonly generation: number;
  readonly session: SessionStamp;
}

/** A put with a TTL or a lease is sent as a batch instead. */
export type WriteCommand = WriteHeader & KeyWrite;

/** An atomic set of writes to distinct keys. They take effect together and share one version. */
export interface BatchCommand extends WriteHeader {
  readonly type: 'batch';
  readonly writes: readonly BatchEntry[];
  /** The age of a transaction that has holds. Only the leader needs it, so the log omits it. */
  readonly startedAt?: number | undefined;
}

export type Command = WriteCommand | BatchCommand | SplitCommand;

const COMMAND_VERSION = 1;
/**
 * The kinds 7 to 9 and those from 20 occur only inside a command. A split has the kind 3, and the
 * core uses those from 0x40.
 */
export const KIND = {
  put: 1,
  delete: 2,
  batch: 4,
  restore: 5,
  transaction: 6,
  check: 7,
  putWithTtl: 8,
  leasedPut: 9,
  expiry: 10,
  history: 11,
  timestamped: 12,
  maintenance: 13,
  deleteKeys: 14,
  keepingPut: 20,
  increment: 21,
  touch: 22,
  sweep: 23,
} as const;
export const PRECONDITION = { none: 0, absent: 1, present: 2, version: 3 } as const;

/** Undefined if the command has an unknown version. */
export function kindOf(bytes: Uint8Array): number | undefined {
  return bytes[0] === COMMAND_VERSION ? bytes[1] : undefined;
}

export function commandWriter(kind: number, capacity?: number): ByteWriter {
  return new ByteWriter(capacity).u8(COMMAND_VERSION).u8(kind);
}

export function encodeCommand(command: Command): Uint8Array {
  if (command.type === 'split') return encodeSplit(command);
  const writer = commandWriter(KIND[command.type], estimate(command));
  encodeHeader(writer, command);
  if (command.type === 'batch') encodeWrites(writer, command.writes);
  else encodeWrite(writer, command);
  return writer.finish();
}

/** Throws DecodeError if the bytes are malformed or have an unknown version or kind. */
export function decodeCommand(bytes: Uint8Array): Command {
  if (isSplit(bytes)) return decodeSplit(bytes);
  const reader = new ByteReader(bytes);
  const version = reader.u8();
  if (version !== COMMAND_VERSION) throw new DecodeError(`Unknown command version ${version}`);
  const kind = reader.u8();
  const command = decodeKind(reader, kind);
  reader.end();
  return command;
}

function decodeKind(reader: ByteReader, kind: number): Command {
  switch (kind) {
    case KIND.put:
    case KIND.delete:
      return withHeader(readHeader(reader), decodeWrite(reader, kind));
    case KIND.batch:
      return { type: 'batch', ...readHeader(reader), writes: readWrites(reader) };
    default:
      throw new DecodeError(`Unknown command kind ${kind}`);
  }
}

export function encodeHeader(writer: ByteWriter, { generation, session }: WriteHeader): void {
  writer.u64(generation).raw(session.clientId).u64(session.sequence).u64(session.acknowledgedBelow);
}

export function readHeader(reader: ByteReader): WriteHeader {
  const generation = reader.u64();
  const session = {
    clientId: reader.raw(CLIENT_ID_BYTES),
    sequence: reader.u64(),
    acknowledgedBelow: reader.u64(),
  };
  return { generation, session };
}

/**
 * Most commands are unconditional puts, and an object literal is several times faster than a
 * spread.
 */
function withHeader({ generation, session }: WriteHeader, write: KeyWrite): WriteCommand {
  const { type, key, precondition } = write;
  if (type === 'put' && precondition === undefined) {
    return { type, generation, session, key, value: write.value };
  }
  return { ...write, generation, session };
}

function encodeWrite(writer: ByteWriter, write: BatchEntry): void {
  encodePrecondition(writer, write.precondition);
  writer.bytes(write.key);
  if (write.type === 'put') writer.bytes(write.value);
}

function decodeWrite(reader: ByteReader, kind: number): KeyWrite {
  if (kind === KIND.put) return readPut(reader);
  if (kind === KIND.delete) return { type: 'delete', ...readKeyFields(reader) };
  throw new DecodeError(`Unknown write kind ${kind} in a batch`);
}

function readPut(reader: ByteReader): KeyPut {
  const precondition = decodePrecondition(reader);
  const put = { type: 'put', key: reader.bytes(), value: reader.bytes() } as const;
  return precondition === undefined ? put : { ...put, precondition };
}

function decodeEntry(reader: ByteReader): BatchEntry {
  const kind = reader.u8();
  switch (kind) {
    case KIND.putWithTtl:
      return { ttlMs: readTtl(reader), ...readPut(reader) };
    case KIND.leasedPut:
      return { lease: readLeaseId(reader), ...readPut(reader) };
    case KIND.keepingPut:
      return { keepTtl: true, ...readPut(reader) };
    case KIND.sweep: {
      const sweep = { boundVersion: reader.u64(), isExpired: reader.bool() };
      return { type: 'delete', sweep, ...readKeyFields(reader) };
    }
    case KIND.increment: {
      const fields = { by: readCounter(reader), ...readOptionalTtl(reader) };
      const { key, precondition } = readKeyFields(reader);
      if (precondition !== undefined) throw new DecodeError('An increment has no precondition');
      return { type: 'increment', key, ...fields };
    }
    case KIND.touch: {
      const fields = { padding: reader.bytes().length, ...readOptionalTtl(reader) };
      return { type: 'touch', ...fields, ...readKeyFields(reader) };
    }
    case KIND.check: {
      const { key, precondition } = readKeyFields(reader);
      if (precondition === undefined) throw new DecodeError('A check must have a precondition');
      return { type: 'check', precondition, key };
    }
    default:
      return decodeWrite(reader, kind);
  }
}

function readKeyFields(reader: ByteReader): Pick<KeyWrite, 'key' | 'precondition'> {
  const precondition = decodePrecondition(reader);
  return { key: reader.bytes(), ...(precondition && { precondition }) };
}

export function encodeWrites(writer: ByteWriter, writes: readonly BatchEntry[]): void {
  writer.u32(writes.length);
  for (const write of writes) encodeWrite(encodeKind(writer, write), write);
}

function encodeKind(writer: ByteWriter, write: BatchEntry): ByteWriter {
  if (write.type === 'increment')
    return writeCounter(writer.u8(KIND.increment), write.by).u64(write.ttlMs ?? 0);
  if (write.type === 'touch')
    return writer
      .u8(KIND.touch)
      .bytes(new Uint8Array(write.padding ?? 0))
      .u64(write.ttlMs ?? 0);
  if (write.type === 'delete' && write.sweep !== undefined)
    return writer.u8(KIND.sweep).u64(write.sweep.boundVersion).bool(write.sweep.isExpired);
  if (write.type !== 'put') return writer.u8(KIND[write.type]);
  if (write.keepTtl === true) return writer.u8(KIND.keepingPut);
  if (write.lease !== undefined) return writeLeaseId(writer.u8(KIND.leasedPut), write.lease);
  return write.ttlMs === undefined
    ? writer.u8(KIND.put)
    : writer.u8(KIND.putWithTtl).u64(write.ttlMs);
}

export function writeLeaseId(writer: ByteWriter, { name, version }: LeaseId): ByteWriter {
  return writer.bytes(name).u64(version);
}

export function readLeaseId(reader: ByteReader): LeaseId {
  return { name: reader.bytes(), version: reader.u64() };
}

export function readTtl(reader: ByteReader): number {
  const ttlMs = reader.u64();
  checkEncodedTtl(ttlMs);
  return ttlMs;
}

function readOptionalTtl(reader: ByteReader): { readonly ttlMs?: number } {
  const ttlMs = reader.u64();
  if (ttlMs === 0) return {};
  checkEncodedTtl(ttlMs);
  return { ttlMs };
}

/** Rejects duplicate keys, because the writes of a batch have no defined order. */
export function readWrites(reader: ByteReader, countMin = 1): readonly BatchEntry[] {
  const writes: BatchEntry[] = [];
  const count = reader.u32();
  for (let read = 0; read < count; read += 1) writes.push(decodeEntry(reader));
  if (count < countMin) throw new DecodeError('A batch must have at least one write');
  if (!haveOneLease(writes)) throw new DecodeError('A batch must not name two leases');
  const repeated = repeatedKey(writes);
  if (repeated === undefined) return writes;
  throw new DecodeError(`Key ${describeKey(repeated)} appears twice in a batch`);
}

function encodePrecondition(writer: ByteWriter, precondition: Precondition | undefined): void {
  writer.u8(PRECONDITION[precondition?.type ?? 'none']);
  if (precondition?.type === 'version') writer.u64(precondition.version);
}

function decodePrecondition(reader: ByteReader): Precondition | undefined {
  const kind = reader.u8();
  switch (kind) {
    case PRECONDITION.none:
      return undefined;
    case PRECONDITION.absent:
      return { type: 'absent' };
    case PRECONDITION.present:
      return { type: 'present' };
    case PRECONDITION.version:
      return { type: 'version', version: reader.u64() };
    default:
      throw new DecodeError(`Unknown precondition ${kind}`);
  }
}

function estimate(command: WriteCommand | BatchCommand): number {
  const headerBytes = 60;
  const writes = command.type === 'batch' ? command.writes : [command];
  const overheadBytes = 20;
  return headerBytes + writes.length * overheadBytes + bytesOf(writes);
}
