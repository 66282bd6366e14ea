// Fuzzes the records on disk and in snapshots. A checksum protects the decoders from random
// corruption, but not from a peer that sends a snapshot. Mutated records therefore get a valid
// checksum, as they would from that peer.

import { SAMPLE_POLICY } from '../../../src/lib/auth/testing/sample-policy.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { type ClusterFacts, NO_FACTS } from '../../../src/lib/kernel/cluster/membership.ts';
import type { ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import {
  decodeApplyState,
  decodeGarbage,
  decodeHardState,
  decodeMeta,
  putApplyState,
  putHardState,
  putMeta,
  putTombstone,
} from '../../../src/node/core/shard/shard-records.ts';
import {
  decodeHeader,
  decodePart,
  encodeHeader,
  encodePart,
} from '../../../src/node/core/shard/snapshot-codec.ts';
import { checksummedRecord, openRecord } from '../../../src/node/core/storage/checksum.ts';
import * as keys from '../../../src/node/core/storage/keys.ts';
import {
  decodeMachineRecord,
  encodeMachineRecord,
} from '../../../src/node/features/kv/state/machine-record.ts';
import { decodeValue, encodeValue } from '../../../src/node/features/kv/state/record.ts';
import {
  decodeSession,
  encodeSession,
} from '../../../src/node/features/machine/session-records.ts';
import { SessionResults } from '../../../src/node/features/machine/session-results.ts';
import { SessionTable } from '../../../src/node/features/machine/sessions.ts';
import { decodeIdent, encodeIdent } from '../../../src/node/integrity/disk-identity/ident.ts';
import {
  decodeMemberDisk,
  encodeMemberDisk,
} from '../../../src/node/integrity/disk-identity/member-disks.ts';
import * as policy from '../../../src/node/prophet/state/policy-records.ts';
import * as prophet from '../../../src/node/prophet/state/records.ts';
import { bytesDecoder, isDamage, isDecodeError } from '../decoder.ts';
import type { Target } from '../target.ts';
import { MapBatch, MEMBERSHIP, META, STORE } from './sample-values.ts';

const VERSION = 1;
const NONCE = new Uint8Array(16).fill(3);
const CHUNK_NAME = utf8('snapshot chunk');
const HEADER_NAME = utf8('snapshot header');

/** A record that is decoded together with its key. */
interface SealedRecord<Value> {
  readonly key: Uint8Array;
  readonly samples: readonly Uint8Array[];
  readonly decode: (key: Uint8Array, record: Uint8Array) => Value;
  readonly encode?: (value: Value) => Uint8Array;
  readonly isRejection?: (error: unknown) => boolean;
}

function sealed<Value>(name: string, record: SealedRecord<Value>): Target {
  const { key, decode, encode } = record;
  const payloadOf = (bytes: Uint8Array): Uint8Array => openRecord(key, bytes).payload;
  // All records are written in the newest version.
  const version = Math.max(...record.samples.map((bytes) => openRecord(key, bytes).version));
  return bytesDecoder(name, {
    samples: record.samples.map(payloadOf),
    decode: (payload) => decode(key, checksummedRecord(version, key, payload)),
    ...(encode === undefined ? {} : { encode: (value: Value) => payloadOf(encode(value)) }),
    isRejection: record.isRejection ?? isDamage,
  });
}

/** Returns the record that `write` stores under `key`. */
function written(key: Uint8Array, write: (batch: MapBatch) => void): Uint8Array {
  const batch = new MapBatch();
  write(batch);
  return batch.get(key) ?? new Uint8Array();
}

const metaKey = keys.metaKey(META.id);
const hardStateKey = keys.hardStateKey(META.id);
const machineKey = keys.machineStateKey(META.id);
const applyStateKey = keys.applyStateKey(META.id);
const garbageKey = keys.garbageKey(META.id);
const dataKey = keys.dataKey(utf8('key'));
const CLIENT_ID = new Uint8Array(16).fill(1);
const sessionKey = keys.sessionKey(META.id, CLIENT_ID);

const isSnapshotRefusal = (error: unknown): boolean => isDamage(error) || isDecodeError(error);
const replica = { meta: META, replicaId: 8 };
const normal = { ...replica, state: 'normal', minReplicaId: 8 } as const;
const encodeMeta = (record: Parameters<typeof putMeta>[1]): Uint8Array =>
  written(keys.metaKey(record.meta.id), (batch) => putMeta(batch, record));
const member = { name: 'node0', nonce: NONCE };
const cluster = { clusterId: 'c', isBootstrapped: true, nextId: 90, maxReplicas: 3 };

const memberDisk = keys.memberDiskKey(member.name);

export const DISK_RECORDS: readonly Target[] = [
  bytesDecoder('record', {
    samples: [checksummedRecord(VERSION, dataKey, utf8('payload'))],
    decode: (bytes) => openRecord(dataKey, bytes),
    encode: ({ version, payload }) => checksummedRecord(version, dataKey, payload),
    isRejection: isDamage,
  }),
  identity('identity', { clusterVersion: 2, membership: MEMBERSHIP }),
  identity('identity-format-3', NO_FACTS),
  sealed('value', {
    key: dataKey,
    samples: [
      encodeValue(dataKey, { version: 4, value: utf8('value') }),
      encodeValue(dataKey, { version: 4, value: utf8('value'), isLeased: true, boundVersion: 2 }),
    ],
    decode: decodeValue,
    encode: (value) => encodeValue(dataKey, value),
  }),
  sealed('shard-meta', {
    key: metaKey,
    samples: [encodeMeta(normal), encodeMeta({ ...normal, state: 'applying', replaced: META })],
    decode: decodeMeta,
  }),
  sealed('hard-state', {
    key: hardStateKey,
    samples: [
      written(hardStateKey, (batch) =>
        putHardState(batch, META.id, { term: 3, vote: 8, commit: 9 }),
      ),
    ],
    decode: decodeHardState,
    encode: (state) => written(hardStateKey, (batch) => putHardState(batch, META.id, state)),
  }),
  sealed('machine-record', {
    key: machineKey,
    samples: (['exact', 'counting'] as const).map((accuracy) =>
      encodeMachineRecord(machineKey, {
        lastVersion: 9,
        size: { keys: 2, sizeBytes: 30 },
        accuracy,
        floor: CLIENT_ID,
        restore: { phase: 'finished', backupId: 'backup' },
        merge: accuracy === 'counting' ? { phase: 'unconfirmed', startGeneration: 3 } : undefined,
      }),
    ),
    decode: decodeMachineRecord,
  }),
  sealed('session-record', {
    key: sessionKey,
    samples: [encodeSession(sessionKey, { clientId: CLIENT_ID, results: new SessionResults() })],
    decode: decodeSession,
  }),
  sealed('apply-state', {
    key: applyStateKey,
    samples: [
      written(applyStateKey, (batch) => {
        const applied = { term: 3, index: 9 };
        putApplyState(batch, META.id, { applied, truncated: { term: 2, index: 4 } });
      }),
    ],
    decode: decodeApplyState,
    encode: (state) => written(applyStateKey, (batch) => putApplyState(batch, META.id, state)),
  }),
  sealed('destruction', {
    key: garbageKey,
    samples: [written(garbageKey, (batch) => putTombstone(batch, replica))],
    decode: decodeGarbage,
  }),
  sealed('session', {
    key: sessionKey,
    samples: [
      written(sessionKey, (batch) => {
        const sessions = new SessionTable(META.id);
        const stamp = { clientId: CLIENT_ID, sequence: 7, acknowledgedBelow: 5 };
        sessions.record(stamp, utf8('done'), batch);
        sessions.flush(batch);
      }),
    ],
    decode: (key, value) => {
      const sessions = new SessionTable(META.id);
      sessions.load([{ key, value }], new Uint8Array(16));
      return sessions.size;
    },
  }),
  sealed('snapshot-header', {
    key: HEADER_NAME,
    samples: [encodeHeader({ meta: META, last: { term: 3, index: 9 }, from: 8, to: 9, term: 3 })],
    decode: (_key, record) => decodeHeader(record),
    encode: encodeHeader,
    isRejection: isSnapshotRefusal,
  }),
  sealed('snapshot-part', {
    key: CHUNK_NAME,
    samples: [
      encodePart({ type: 'entries', entries: [{ key: dataKey, value: utf8('value') }] }),
      encodePart({ type: 'end', entries: 1 }),
    ],
    decode: (_key, record) => decodePart(record),
    isRejection: isSnapshotRefusal,
  }),
  sealed('prophet-cluster', {
    key: prophet.CLUSTER_KEY,
    samples: [prophet.encodeCluster(cluster)],
    decode: prophet.decodeCluster,
    encode: prophet.encodeCluster,
  }),
  sealed('prophet-store', {
    key: prophet.storeKey(STORE.id),
    samples: [prophet.encodeStore({ ...STORE, nonce: NONCE, incarnation: 2, state: 'serving' })],
    decode: prophet.decodeStore,
  }),
  sealed<ShardMeta>('prophet-shard', {
    key: prophet.shardKey(META.id),
    samples: [prophet.encodeShard(META)],
    decode: prophet.decodeShard,
  }),
  sealed('prophet-member', {
    key: prophet.memberKey(member.name),
    samples: [prophet.encodeMember(member.name, member.nonce)],
    decode: prophet.decodeMember,
    encode: (nonce) => prophet.encodeMember(member.name, nonce),
  }),
  sealed('prophet-version', {
    key: prophet.VERSION_KEY,
    samples: [prophet.encodeVersion(2)],
    decode: prophet.decodeVersion,
    encode: prophet.encodeVersion,
  }),
  sealed('prophet-membership', {
    key: prophet.MEMBERSHIP_KEY,
    samples: [prophet.encodeMembership(MEMBERSHIP)],
    decode: prophet.decodeMembership,
    encode: prophet.encodeMembership,
  }),
  policyRecord('policy-revision', policy.REVISION_RECORD, [{ revision: 2, changeIds: [NONCE] }]),
  policyRecord('policy-role', policy.ROLE_RECORD, SAMPLE_POLICY.roles),
  policyRecord('policy-user', policy.USER_RECORD, SAMPLE_POLICY.users),
  policyRecord('policy-token', policy.TOKEN_RECORD, SAMPLE_POLICY.tokens),
  policyRecord('policy-cutoff', policy.CUTOFF_RECORD, [{ id: '*', at: 1 }]),
  sealed('member-disk', {
    key: memberDisk,
    samples: [encodeMemberDisk(memberDisk, { clusterId: 'c', nonce: NONCE, incarnation: 3 })],
    decode: decodeMemberDisk,
    encode: (disk) => encodeMemberDisk(memberDisk, disk),
  }),
  ...KEYS(),
];

function policyRecord<Item>(
  name: string,
  codec: policy.RecordCodec<Item>,
  items: readonly Item[],
): Target {
  const item = must(items.at(-1), 'There is a sample');
  return sealed(name, {
    key: codec.key(item),
    samples: [codec.encode(item)],
    decode: codec.decode,
  });
}

function identity(name: string, facts: ClusterFacts): Target {
  const store = { storeId: 1, incarnation: 2, earlier: [1] };
  return sealed(name, {
    key: keys.identKey(),
    samples: [encodeIdent({ clusterId: 'c', ...member, ...store, facts })],
    decode: (_key, record) => decodeIdent(record),
    encode: encodeIdent,
  });
}

function KEYS(): Target[] {
  const kinds = [
    { name: 'log-key', samples: [keys.logKey(7, 9)], decode: keys.indexOfLogKey },
    { name: 'meta-key', samples: [metaKey], decode: keys.shardIdOfMetaKey },
    { name: 'destroy-key', samples: [garbageKey], decode: keys.shardIdOfGarbageKey },
    {
      name: 'quarantine-key',
      samples: [keys.quarantineKey(7)],
      decode: keys.shardIdOfQuarantineKey,
    },
  ];
  return kinds.map(({ name, ...kind }) =>
    bytesDecoder(name, { ...kind, isRejection: isDecodeError }),
  );
}
