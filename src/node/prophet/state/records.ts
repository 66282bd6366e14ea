// Prophet's on-disk records, under engine keys that start with 0x20: one for the cluster, and one
// per store, shard and member. Every record has a version and a checksum. Decoding a corrupt record
// throws CorruptRecordError.

import {
  type ByteReader,
  ByteWriter,
  DecodeError,
  readList,
  readWhole,
} from '../../../lib/kernel/byte-codec.ts';
import { concatBytes, type KeyRange, utf8 } from '../../../lib/kernel/bytes.ts';
import type { Membership } from '../../../lib/kernel/cluster/membership.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import { decodeShardMeta, encodeShardMeta } from '../../core/shard/model/shard-meta-codec.ts';
import { checksummedRecord, readRecord } from '../../core/storage/checksum.ts';
import type { StoreDescriptor } from '../protocol.ts';

/** `draining`: replicas are moving off the store. `removed`: the store is decommissioned. */
export type StoreLifecycle = 'serving' | 'draining' | 'removed';

export interface StoreRecord extends StoreDescriptor {
  readonly nonce: Uint8Array;
  readonly incarnation: number;
  readonly state: StoreLifecycle;
}

export interface ClusterRecord {
  /** Empty until the first leader writes it. Only a recovery changes it afterwards. */
  readonly clusterId: string;
  readonly isBootstrapped: boolean;
  /** Every id below this one has been allocated. */
  readonly nextId: number;
  /** 0 until the first leader writes it. */
  readonly maxReplicas: number;
}

export const FIRST_CLUSTER: ClusterRecord = {
  clusterId: '',
  isBootstrapped: false,
  nextId: 1,
  maxReplicas: 0,
};

const PREFIX = 0x20;
const RECORD_VERSION = 1;

export const RECORD_KINDS = {
  cluster: 1,
  store: 2,
  shard: 3,
  member: 4,
  version: 5,
  membership: 6,
  // These are defined in policy-records.ts.
  policyRevision: 7,
  role: 8,
  user: 9,
  token: 10,
  // This is defined in catalog-state.ts.
  droppedShard: 11,
  // This requires cluster version 18, and is defined in policy-records.ts.
  cutoff: 12,
} as const;

export const PROPHET_RANGE: KeyRange = {
  start: Uint8Array.of(PREFIX),
  end: Uint8Array.of(PREFIX + 1),
};

export const CLUSTER_KEY: Uint8Array = Uint8Array.of(PREFIX, RECORD_KINDS.cluster);

export const VERSION_KEY: Uint8Array = Uint8Array.of(PREFIX, RECORD_KINDS.version);
export const MEMBERSHIP_KEY: Uint8Array = Uint8Array.of(PREFIX, RECORD_KINDS.membership);

export function storeKey(id: number): Uint8Array {
  return new ByteWriter().u8(PREFIX).u8(RECORD_KINDS.store).u64(id).finish();
}

export function shardKey(id: number): Uint8Array {
  return new ByteWriter().u8(PREFIX).u8(RECORD_KINDS.shard).u64(id).finish();
}

export function droppedShardKey(id: number): Uint8Array {
  return new ByteWriter().u8(PREFIX).u8(RECORD_KINDS.droppedShard).u64(id).finish();
}

export function memberKey(name: string): Uint8Array {
  return namedKey(RECORD_KINDS.member, name);
}

export function namedKey(kind: number, name: string): Uint8Array {
  return concatBytes(Uint8Array.of(PREFIX, kind), utf8(name));
}

export function encodeCluster(record: ClusterRecord): Uint8Array {
  const writer = new ByteWriter().text(record.clusterId).bool(record.isBootstrapped);
  return withChecksum(CLUSTER_KEY, writer.u64(record.nextId).u32(record.maxReplicas));
}

export function decodeCluster(key: Uint8Array, bytes: Uint8Array): ClusterRecord {
  return open(key, bytes, (reader) => ({
    clusterId: reader.text(),
    isBootstrapped: reader.bool(),
    nextId: reader.u64(),
    maxReplicas: reader.u32(),
  }));
}

const LIFECYCLES: readonly StoreLifecycle[] = ['serving', 'draining', 'removed'];

export function encodeStore(record: StoreRecord): Uint8Array {
  const writer = new ByteWriter();
  writeDescriptor(writer, record);
  writeLifecycle(writer, record.state);
  return withChecksum(storeKey(record.id), writer.bytes(record.nonce).u64(record.incarnation));
}

export function decodeStore(key: Uint8Array, bytes: Uint8Array): StoreRecord {
  return open(key, bytes, (reader) => {
    const descriptor = readDescriptor(reader);
    const state = readLifecycle(reader);
    return { ...descriptor, state, nonce: copyOf(reader.bytes()), incarnation: reader.u64() };
  });
}

export function encodeShard(meta: ShardMeta): Uint8Array {
  return withChecksum(shardKey(meta.id), encodeShardMeta(new ByteWriter(), meta));
}

export function decodeShard(key: Uint8Array, bytes: Uint8Array): ShardMeta {
  return open(key, bytes, decodeShardMeta);
}

export function encodeMember(name: string, nonce: Uint8Array): Uint8Array {
  return withChecksum(memberKey(name), new ByteWriter().bytes(nonce));
}

export function decodeMember(key: Uint8Array, bytes: Uint8Array): Uint8Array {
  return open(key, bytes, (reader) => copyOf(reader.bytes()));
}

export function encodeVersion(version: number): Uint8Array {
  return withChecksum(VERSION_KEY, new ByteWriter().u32(version));
}

export function decodeVersion(key: Uint8Array, bytes: Uint8Array): number {
  return open(key, bytes, (reader) => reader.u32());
}

export function encodeMembership(membership: Membership): Uint8Array {
  return withChecksum(MEMBERSHIP_KEY, writeMembership(new ByteWriter(), membership));
}

export function decodeMembership(key: Uint8Array, bytes: Uint8Array): Membership {
  return open(key, bytes, readMembership);
}

export function writeMembership(writer: ByteWriter, membership: Membership): ByteWriter {
  const { revision, members, founders } = membership;
  writer.u64(revision).u32(members.length);
  for (const { replicaId, name, address, nonce, isLeaving } of members) {
    writer.u64(replicaId).text(name).text(address).bytes(nonce).bool(isLeaving);
  }
  writer.u32(founders.length);
  for (const { name, address } of founders) writer.text(name).text(address);
  return writer;
}

export function readMembership(reader: ByteReader): Membership {
  return {
    revision: reader.u64(),
    members: readList(reader, (item) => ({
      replicaId: item.u64(),
      name: item.text(),
      address: item.text(),
      nonce: copyOf(item.bytes()),
      isLeaving: item.bool(),
    })),
    founders: readList(reader, (item) => ({ name: item.text(), address: item.text() })),
  };
}

export function writeLifecycle(writer: ByteWriter, state: StoreLifecycle): void {
  writer.u8(LIFECYCLES.indexOf(state));
}

export function readLifecycle(reader: ByteReader): StoreLifecycle {
  const code = reader.u8();
  const state = LIFECYCLES[code];
  if (state === undefined) throw new DecodeError(`Unknown store state ${code}`);
  return state;
}

export function writeDescriptor(writer: ByteWriter, store: StoreDescriptor): void {
  const labels = Object.entries(store.labels).sort(([a], [b]) => (a < b ? -1 : 1));
  writer.u64(store.id).text(store.name).text(store.address).text(store.httpAddress);
  writer.text(store.version).bool(store.isProphetMember).u32(labels.length);
  for (const [label, value] of labels) writer.text(label).text(value);
}

export function readDescriptor(reader: ByteReader): StoreDescriptor {
  const store = {
    id: reader.u64(),
    name: reader.text(),
    address: reader.text(),
    httpAddress: reader.text(),
    version: reader.text(),
    isProphetMember: reader.bool(),
  };
  return { ...store, labels: Object.fromEntries(readList(reader, readLabel)) };
}

function readLabel(reader: ByteReader): [string, string] {
  return [reader.text(), reader.text()];
}

export function copyOf(bytes: Uint8Array): Uint8Array {
  return Uint8Array.from(bytes);
}

export function withChecksum(key: Uint8Array, writer: ByteWriter): Uint8Array {
  return checksummedRecord(RECORD_VERSION, key, writer.finish());
}

export function open<Value>(
  key: Uint8Array,
  bytes: Uint8Array,
  decode: (reader: ByteReader) => Value,
): Value {
  return readRecord(key, bytes, (reader) => readWhole(reader, decode));
}
