// This Prophet member's records of the other members' disks, and its response to the probes that
// they send before they join (prophet-start.ts).
//
// A disk is recorded before its member first votes, so that another disk under the same name is
// detected regardless of which member leads, if any. A new disk has lost the member's votes, and an
// older copy of the disk has lost some of them (ADR 0008).

import { ByteWriter } from '../../../lib/kernel/byte-codec.ts';
import { equalBytes } from '../../../lib/kernel/bytes.ts';
import { continuesFrom } from '../../../lib/kernel/cluster/incarnation.ts';
import { reasonOf } from '../../../lib/kernel/error-text.ts';
import { invalid, MatrixError } from '../../../lib/kernel/errors.ts';
import { PROPHET_SHARD } from '../../../lib/kernel/ids.ts';
import type {
  PeerRequest,
  PeerResponseInit,
  ProbeReplicaRequest,
} from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import { toShard } from '../../../lib/wire/protobuf/shard-codec.ts';
import { FIRST_ENTRY } from '../../core/shard/split.ts';
import { CorruptRecordError, checksummedRecord, readRecord } from '../../core/storage/checksum.ts';
import type { Engine, WriteOperation } from '../../core/storage/engine.ts';
import { memberDiskKey } from '../../core/storage/keys.ts';
import type { Store } from '../../core/store/store.ts';
import type { AddressBook } from '../../prophet/client/address-book.ts';
import type { VersionReport } from '../../prophet/members/local-member.ts';
import type { DiskVerdict, MemberIdentity } from './member-history.ts';

export interface MemberDisksOptions {
  /** Records from before a recovery are ignored, because it chose new members (ADR 0017). */
  readonly clusterId: string;
  readonly engine: Pick<Engine, 'get'>;
  /** Resolves once durable. */
  readonly write: (operations: readonly WriteOperation[]) => Promise<void>;
}

const RECORD_VERSION = 1;
const NONCE_BYTES_MAX = 64;

interface Place {
  /** The member calls from its configured address. */
  readonly isAtOwnAddress: boolean;
  /** The membership lists this disk, so it replaces any earlier one of its name. */
  readonly isListed?: boolean;
}

export class MemberDisks {
  readonly #options: MemberDisksOptions;
  /** The last pending operation for each member name. Operations on one name are serialized. */
  readonly #pending = new Map<string, Promise<unknown>>();

  constructor(options: MemberDisksOptions) {
    this.#options = options;
  }

  /**
   * Resolves once any new information is durable. A caller that is not at the member's configured
   * address may be running on a copy while the member is up, so its incarnation does not replace
   * the recorded one.
   */
  remember(member: MemberIdentity, place: Place): Promise<DiskVerdict> {
    const before = this.#pending.get(member.name) ?? Promise.resolve();
    const verdict = before.then(
      () => this.#remember(member, place),
      () => this.#remember(member, place),
    );
    this.#pending.set(member.name, verdict);
    return verdict;
  }

  async #remember(
    { name, nonce, start }: MemberIdentity,
    { isAtOwnAddress, isListed }: Place,
  ): Promise<DiskVerdict> {
    const { engine, clusterId, write } = this.#options;
    const { incarnation } = start;
    const key = memberDiskKey(name);
    const known = readMemberDisk(engine, key);
    const isKnown = known?.clusterId === clusterId;
    if (isKnown && !equalBytes(known.nonce, nonce)) {
      if (isListed !== true) return 'other-disk';
    } else if (isKnown) {
      if (!continuesFrom(start, known.incarnation)) return 'left-behind';
      if (known.incarnation === incarnation || !isAtOwnAddress) return 'remembered';
    }
    const value = encodeMemberDisk(key, { clusterId, nonce, incarnation });
    await write([{ type: 'put', key, value }]);
    return 'remembered';
  }
}

export interface MemberDisk {
  readonly clusterId: string;
  readonly nonce: Uint8Array;
  /** The newest incarnation. */
  readonly incarnation: number;
}

export function encodeMemberDisk(key: Uint8Array, disk: MemberDisk): Uint8Array {
  const writer = new ByteWriter().text(disk.clusterId).bytes(disk.nonce).u64(disk.incarnation);
  return checksummedRecord(RECORD_VERSION, key, writer.finish());
}

/**
 * Treats a corrupt record as missing. Other members have the record too, and this one writes it
 * again.
 */
function readMemberDisk(engine: Pick<Engine, 'get'>, key: Uint8Array): MemberDisk | undefined {
  const record = engine.get(key);
  try {
    return record === undefined ? undefined : decodeMemberDisk(key, record);
  } catch (error) {
    if (error instanceof CorruptRecordError) return undefined;
    throw error;
  }
}

/** Throws CorruptRecordError. */
export function decodeMemberDisk(key: Uint8Array, record: Uint8Array): MemberDisk {
  return readRecord(key, record, (reader) => {
    const clusterId = reader.text();
    const nonce = Uint8Array.from(reader.bytes());
    const disk = { clusterId, nonce, incarnation: reader.u64() };
    reader.end();
    return disk;
  });
}

export interface OwnGroup {
  readonly store: Store;
  readonly disks: MemberDisks;
  readonly addressBook: AddressBook;
  readonly versions: () => VersionReport;
  /** Whether a peer has shown that the cluster exists, which the other founders must learn too. */
  readonly knowsCluster: () => boolean;
}

/** Returns undefined unless the request probes Prophet's group. */
export function probeOwnGroup(
  { request }: PeerRequest,
  from: { readonly address: string },
  group: OwnGroup,
): Promise<PeerResponseInit> | undefined {
  if (request.case !== 'probeReplica' || request.value.shardId !== PROPHET_SHARD) {
    return undefined;
  }
  return respondToProbe(request.value, from, group);
}

async function respondToProbe(
  { memberName, memberNonce, incarnation, earlierIncarnations }: ProbeReplicaRequest,
  from: { readonly address: string },
  { store, disks, addressBook, versions, knowsCluster }: OwnGroup,
): Promise<PeerResponseInit> {
  let verdict: DiskVerdict = 'remembered';
  if (memberName !== '') {
    const isValid = memberNonce.length > 0 && memberNonce.length <= NONCE_BYTES_MAX;
    const member = addressBook.memberNamed(memberName);
    if (!isValid || member === undefined) throw invalid('The caller is not a Prophet member');
    const start = { incarnation, earlier: earlierIncarnations };
    const nonce = Uint8Array.from(memberNonce);
    const isAtOwnAddress = member.address === from.address;
    const isListed = addressBook.members.some((other) => equalBytes(other.nonce, nonce));
    verdict = await disks
      .remember({ name: memberName, nonce, start }, { isAtOwnAddress, isListed })
      .catch((cause: unknown) => {
        const text = `Cannot record the member's disk: ${reasonOf(cause)}`;
        throw new MatrixError('UNAVAILABLE', text, { cause });
      });
  }
  const removal = store.membersOf(PROPHET_SHARD);
  const value = {
    ...versions(),
    ...(removal && { shard: toShard(removal) }),
    hasHistory: hasHistory(store) || knowsCluster(),
    hasOtherDisk: verdict === 'other-disk',
    isLeftBehind: verdict === 'left-behind',
  };
  return { response: { case: 'probeReplica', value } };
}

/** A term beyond the initial one means that the replica has seen an election. */
function hasHistory(store: Store): boolean {
  const replica = store.replica(PROPHET_SHARD);
  const hasVoted = replica !== undefined && replica.term > FIRST_ENTRY.term;
  // A quarantined replica had a history, although it can no longer read it.
  return hasVoted || store.isQuarantined(PROPHET_SHARD);
}
