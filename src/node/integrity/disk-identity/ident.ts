// The identity of a data directory: its cluster, node and store. It is written and checked before
// anything else. It contains no address (lesson 12).

import { type ByteReader, ByteWriter, readList } from '../../../lib/kernel/byte-codec.ts';
import { descendsFrom } from '../../../lib/kernel/cluster/cluster-lineage.ts';
import {
  OLDEST_CLUSTER_VERSION,
  SUPPORTED_CLUSTER_VERSION,
} from '../../../lib/kernel/cluster/cluster-version.ts';
import {
  NEVER_STARTED,
  nextStart,
  type Start,
  startAfterLoss,
} from '../../../lib/kernel/cluster/incarnation.ts';
import { type ClusterFacts, NO_FACTS } from '../../../lib/kernel/cluster/membership.ts';
import { DiskFaultError } from '../../../lib/kernel/cluster/node-exit-codes.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NO_ID, type StoreId } from '../../../lib/kernel/ids.ts';
import { generateBytes, type Random } from '../../../lib/kernel/random.ts';
import { checksummedRecord, openRecord, readRecord } from '../../core/storage/checksum.ts';
import type { Engine } from '../../core/storage/engine.ts';
import { identKey } from '../../core/storage/keys.ts';
import { readLoss } from '../../core/storage/loss-record.ts';
import { readMembership, writeMembership } from '../../prophet/state/records.ts';

/** If two processes have the same identity, the newer one wins. */
export interface Ident extends Start {
  readonly clusterId: string;
  readonly name: string;
  /** 16 random bytes, generated with the directory. Distinguishes disks of the same node name. */
  readonly nonce: Uint8Array;
  /** NO_ID until Prophet has assigned one. */
  readonly storeId: StoreId;
  readonly facts: ClusterFacts;
}

export interface IdentOwner {
  readonly clusterId: string;
  readonly name: string;
  readonly random: Random;
  /** The highest cluster version that the node supports; that of this release by default. */
  readonly supportedVersion?: number;
}

/**
 * The format of the whole data directory. Format 2 added the WAL outside the database, format 3
 * blob files, and format 4 the cluster version. A release rejects a higher format or version than
 * it knows, so writing the identity at each start keeps older releases out of the directory.
 */
const FORMAT = 4;
const NONCE_BYTES = 16;

/**
 * Reads or creates the identity and starts a new incarnation. Before writing anything, it throws
 * DiskFaultError for a directory of another cluster or node, and LEFT_BEHIND for a directory that
 * was left out of a cluster recovery (ADR 0017).
 */
export async function openIdent(engine: Engine, owner: IdentOwner): Promise<Ident> {
  const stored = readIdent(engine);
  if (stored !== undefined) checkOwner(stored, owner);
  const ident: Ident = {
    clusterId: owner.clusterId,
    name: owner.name,
    nonce: stored?.nonce ?? generateBytes(owner.random, NONCE_BYTES),
    storeId: stored?.storeId ?? NO_ID,
    facts: stored?.facts ?? NO_FACTS,
    ...nextStart(lastStart(engine, stored), owner.random),
  };
  await engine.write([{ type: 'put', key: identKey(), value: encodeIdent(ident) }]);
  return ident;
}

function lastStart(engine: Engine, stored: Start = NEVER_STARTED): Start {
  const hasForgotten = readLoss(engine)?.before === NO_ID;
  return hasForgotten ? startAfterLoss(stored) : stored;
}

export function encodeIdent(ident: Ident): Uint8Array {
  const writer = new ByteWriter(128).text(ident.clusterId).text(ident.name).bytes(ident.nonce);
  writer.u64(ident.storeId).u64(ident.incarnation).u32(ident.earlier.length);
  for (const incarnation of ident.earlier) writer.u64(incarnation);
  writer.bool(ident.isVoid === true);
  const { clusterVersion, membership, protection } = ident.facts;
  writer.u32(clusterVersion).bool(membership !== undefined);
  if (membership !== undefined) writeMembership(writer, membership);
  if (protection !== undefined) writer.u32(protection);
  return checksummedRecord(FORMAT, identKey(), writer.finish());
}

/** Returns undefined for an unused directory. */
export function readIdent(engine: Pick<Engine, 'get'>): Ident | undefined {
  const record = engine.get(identKey());
  return record === undefined ? undefined : decodeIdent(record);
}

/** Throws CorruptRecordError, or UNSUPPORTED for the format of a newer release. */
export function decodeIdent(record: Uint8Array): Ident {
  const { version } = openRecord(identKey(), record);
  if (version > FORMAT) {
    throw new MatrixError(
      'UNSUPPORTED',
      `Data directory has format ${version}, but this release reads only formats up to ${FORMAT}: use a newer release`,
    );
  }
  return readRecord(identKey(), record, (reader) => ({
    clusterId: reader.text(),
    name: reader.text(),
    nonce: Uint8Array.from(reader.bytes()),
    storeId: reader.u64(),
    incarnation: reader.u64(),
    // Records of the first releases end here.
    earlier: reader.remaining() === 0 ? [] : readList(reader, (item) => item.u64()),
    isVoid: reader.remaining() > 0 && reader.bool(),
    facts: version < FORMAT ? NO_FACTS : readFacts(reader),
  }));
}

function readFacts(reader: ByteReader): ClusterFacts {
  const clusterVersion = Math.max(OLDEST_CLUSTER_VERSION, reader.u32());
  const membership = reader.bool() ? readMembership(reader) : undefined;
  return {
    clusterVersion,
    membership,
    ...(reader.remaining() > 0 && { protection: reader.u32() }),
  };
}

/** Throws UNSUPPORTED for a newer cluster version, whose records this release sees as corrupt. */
export function checkClusterVersion(
  stored: Ident,
  supportedVersion: number = SUPPORTED_CLUSTER_VERSION,
): void {
  if (stored.facts.clusterVersion > supportedVersion) {
    throw new MatrixError(
      'UNSUPPORTED',
      `The cluster has version ${stored.facts.clusterVersion}, but this release supports only ` +
        `versions up to ${supportedVersion}: use a newer release`,
    );
  }
}

function checkOwner(stored: Ident, owner: IdentOwner): void {
  checkClusterVersion(stored, owner.supportedVersion);
  if (descendsFrom(owner.clusterId, stored.clusterId)) {
    throw new MatrixError(
      'LEFT_BEHIND',
      `Data directory belongs to cluster ${stored.clusterId}, which was recovered as ${owner.clusterId}. ` +
        'If the recovery plan includes this node, apply the plan to the directory first. Otherwise its ' +
        'data must never rejoin the cluster: start the node with an empty data directory',
    );
  }
  if (descendsFrom(stored.clusterId, owner.clusterId)) {
    throw new DiskFaultError(
      'foreign',
      `Data directory was recovered from cluster ${owner.clusterId} as ${stored.clusterId}: ` +
        `start all nodes of that cluster with --cluster-id ${stored.clusterId}`,
    );
  }
  if (stored.clusterId !== owner.clusterId) {
    throw new DiskFaultError(
      'foreign',
      `Data directory belongs to cluster ${stored.clusterId}, not to ${owner.clusterId}: ` +
        'use another directory, or start the node with the cluster id of this one',
    );
  }
  if (stored.name !== owner.name) {
    throw new DiskFaultError(
      'foreign',
      `Data directory belongs to node ${stored.name}, not to ${owner.name}: give each node its own directory`,
    );
  }
}
