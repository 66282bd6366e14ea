// The commands in Prophet's Raft log, and their results. The proposer never chooses new ids: the
// state machine allocates them during apply, so two leaders cannot allocate the same id.

import { unreachable } from '../../../lib/kernel/assert.ts';
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  readList,
  readWhole,
  writeList,
} from '../../../lib/kernel/byte-codec.ts';
import type { Membership } from '../../../lib/kernel/cluster/membership.ts';
import { type ErrorCode, isErrorCode, MatrixError } from '../../../lib/kernel/errors.ts';
import type { ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import { decodeShardMeta, encodeShardMeta } from '../../core/shard/model/shard-meta-codec.ts';
import type { ChangePolicyRequest, RecoveryDecision, RegisterStoreRequest } from '../protocol.ts';
import {
  type DroppedShard,
  type KeyspacePlacement,
  readDropped,
  writeDropped,
} from './catalog-state.ts';
import { readChangeRequest, writeChangeRequest } from './policy-records.ts';
import {
  copyOf,
  readDescriptor,
  readLifecycle,
  readMembership,
  type StoreLifecycle,
  writeDescriptor,
  writeLifecycle,
  writeMembership,
} from './records.ts';

export type Command =
  | ({ readonly type: 'register-store' } & RegisterStoreRequest)
  | { readonly type: 'set-store-state'; readonly storeId: StoreId; readonly state: StoreLifecycle }
  | {
      readonly type: 'bootstrap';
      readonly storeIds: readonly StoreId[];
      readonly splitKeys: readonly Uint8Array[];
    }
  | { readonly type: 'put-shards'; readonly shards: readonly ShardMeta[] }
  | { readonly type: 'extend-ids'; readonly count: number }
  | { readonly type: 'put-config'; readonly clusterId: string; readonly maxReplicas: number }
  | { readonly type: 'claim-member'; readonly name: string; readonly nonce: Uint8Array }
  | ({ readonly type: 'recover' } & RecoveryDecision)
  | { readonly type: 'raise-version'; readonly version: number }
  | { readonly type: 'put-membership'; readonly membership: Membership }
  | ({ readonly type: 'change-policy' } & ChangePolicyRequest)
  | { readonly type: 'delete-shards'; readonly shardIds: readonly ShardId[] }
  | ({ readonly type: 'add-keyspace' } & KeyspacePlacement)
  | ({ readonly type: 'drop-keyspace' } & DroppedShard);

/**
 * Depending on the command, `value` is an id, a count, a revision, or a boolean as 0 or 1.
 */
export type CommandResult =
  | { readonly type: 'done'; readonly value: number }
  | { readonly type: 'rejected'; readonly code: ErrorCode; readonly text: string };

const FORMAT = 1;

const TAGS: Readonly<Record<Command['type'], number>> = {
  'register-store': 1,
  'set-store-state': 2,
  bootstrap: 3,
  'put-shards': 4,
  'extend-ids': 5,
  'put-config': 6,
  'claim-member': 7,
  recover: 8,
  'raise-version': 9,
  'put-membership': 10,
  'change-policy': 11,
  'delete-shards': 12,
  'add-keyspace': 13,
  'drop-keyspace': 14,
};

export function encodeCommand(command: Command): Uint8Array {
  const writer = new ByteWriter().u8(FORMAT).u8(TAGS[command.type]);
  switch (command.type) {
    case 'register-store':
      writeDescriptor(writer, command.store);
      return writer.u64(command.incarnation).bytes(command.nonce).finish();
    case 'set-store-state':
      writeLifecycle(writer.u64(command.storeId), command.state);
      return writer.finish();
    case 'bootstrap':
      writeIds(writer, command.storeIds);
      return writeList(writer, command.splitKeys, (to, key) => to.bytes(key)).finish();
    case 'put-shards':
      return writeList(writer, command.shards, encodeShardMeta).finish();
    case 'delete-shards':
      return writeIds(writer, command.shardIds).finish();
    case 'add-keyspace':
      return writeIds(writer.text(command.name), command.storeIds).finish();
    case 'drop-keyspace':
      return writeDropped(writer, command).finish();
    case 'extend-ids':
      return writer.u32(command.count).finish();
    case 'put-config':
      return writer.text(command.clusterId).u32(command.maxReplicas).finish();
    case 'claim-member':
      return writer.text(command.name).bytes(command.nonce).finish();
    case 'recover':
      writeDecision(writer, command);
      return writer.finish();
    case 'raise-version':
      return writer.u32(command.version).finish();
    case 'put-membership':
      return writeMembership(writer, command.membership).finish();
    case 'change-policy':
      return writeChangeRequest(writer, command).finish();
    default:
      return unreachable(command);
  }
}

/** Throws DecodeError for anything that `encodeCommand` cannot have written. */
export function decodeCommand(bytes: Uint8Array): Command {
  const reader = new ByteReader(bytes);
  const format = reader.u8();
  if (format !== FORMAT) throw new DecodeError(`Command has format ${format}, expected ${FORMAT}`);
  return readWhole(reader, readBody);
}

function readBody(reader: ByteReader): Command {
  const tag = reader.u8();
  switch (tag) {
    case TAGS['register-store']: {
      const store = readDescriptor(reader);
      const incarnation = reader.u64();
      return { type: 'register-store', store, incarnation, nonce: copyOf(reader.bytes()) };
    }
    case TAGS['set-store-state']:
      return { type: 'set-store-state', storeId: reader.u64(), state: readLifecycle(reader) };
    case TAGS.bootstrap: {
      const storeIds = readList(reader, (item) => item.u64());
      const splitKeys = readList(reader, (item) => copyOf(item.bytes()));
      return { type: 'bootstrap', storeIds, splitKeys };
    }
    case TAGS['put-shards']:
      return { type: 'put-shards', shards: readList(reader, decodeShardMeta) };
    case TAGS['delete-shards']:
      return { type: 'delete-shards', shardIds: readList(reader, (item) => item.u64()) };
    case TAGS['add-keyspace']: {
      const name = reader.text();
      return { type: 'add-keyspace', name, storeIds: readList(reader, (item) => item.u64()) };
    }
    case TAGS['drop-keyspace']:
      return { type: 'drop-keyspace', ...readDropped(reader) };
    case TAGS['extend-ids']:
      return { type: 'extend-ids', count: reader.u32() };
    case TAGS['put-config']:
      return { type: 'put-config', clusterId: reader.text(), maxReplicas: reader.u32() };
    case TAGS['claim-member']:
      return { type: 'claim-member', name: reader.text(), nonce: copyOf(reader.bytes()) };
    case TAGS.recover:
      return { type: 'recover', ...readDecision(reader) };
    case TAGS['raise-version']:
      return { type: 'raise-version', version: reader.u32() };
    case TAGS['put-membership']:
      return { type: 'put-membership', membership: readMembership(reader) };
    case TAGS['change-policy']:
      return { type: 'change-policy', ...readChangeRequest(reader) };
    default:
      throw new DecodeError(`Unknown command ${tag}`);
  }
}

export function writeDecision(writer: ByteWriter, decision: RecoveryDecision): void {
  writer.text(decision.clusterId).u64(decision.nextId);
  writeIds(writer, decision.lostStoreIds);
  writeIds(writer, decision.goneShardIds);
  writeList(writer, decision.storesLeft, (to, { id, name, nonce }) =>
    to.u64(id).text(name).bytes(nonce),
  );
  writeList(writer, decision.prophetMembers, (to, { name, nonce }) => to.text(name).bytes(nonce));
}

function writeIds(writer: ByteWriter, ids: readonly number[]): ByteWriter {
  return writeList(writer, ids, (to, id) => to.u64(id));
}

export function readDecision(reader: ByteReader): RecoveryDecision {
  return {
    clusterId: reader.text(),
    nextId: reader.u64(),
    lostStoreIds: readList(reader, (item) => item.u64()),
    goneShardIds: readList(reader, (item) => item.u64()),
    storesLeft: readList(reader, (item) => ({
      id: item.u64(),
      name: item.text(),
      nonce: copyOf(item.bytes()),
    })),
    prophetMembers: readList(reader, (item) => ({
      name: item.text(),
      nonce: copyOf(item.bytes()),
    })),
  };
}

export function encodeResult(result: CommandResult): Uint8Array {
  const writer = new ByteWriter().u8(FORMAT).bool(result.type === 'done');
  if (result.type === 'done') return writer.u64(result.value).finish();
  return writer.text(result.code).text(result.text).finish();
}

/** Decodes a command's result and returns its value. Throws a rejection as a MatrixError. */
export function decodeResult(bytes: Uint8Array): number {
  const reader = new ByteReader(bytes);
  const format = reader.u8();
  if (format !== FORMAT) throw new MatrixError('INTERNAL', `Unknown result format ${format}`);
  if (reader.bool()) return reader.u64();
  const code = reader.text();
  const text = reader.text();
  throw new MatrixError(isErrorCode(code) ? code : 'INTERNAL', text, { retry: 'no' });
}
