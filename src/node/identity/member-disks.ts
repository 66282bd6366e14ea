// What this member of Prophet remembers of the others' disks, and what it answers when they ask
// before any of them has joined anything (prophet-start.ts).
//
// A disk is remembered before its owner first votes, so that another disk under the same name is
// noticed whoever leads by then, or nobody: the votes of the first one are forgotten, and so are
// those that an older copy of the disk does not hold (ADR 0008).

import { ByteWriter } from '../../kernel/byte-codec.ts';
import { equalBytes } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { PROPHET_SHARD } from '../../kernel/ids.ts';
import { continuesFrom } from '../../kernel/incarnation.ts';
import type {
  PeerRequest,
  PeerResponseInit,
  ProbeReplicaRequest,
} from '../../wire/gen/matrixkv/v1/peer_pb.ts';
import { toShard } from '../../wire/protobuf/shard-codec.ts';
import type { AddressBook } from '../cluster/address-book.ts';
import type { VersionReport } from '../prophet/members/local-member.ts';
import { FIRST_ENTRY } from '../shard/split.ts';
import { CorruptRecordError, checksummedRecord, readRecord } from '../storage/checksum.ts';
import type { Engine, WriteOperation } from '../storage/engine.ts';
import { memberDiskKey } from '../storage/keys.ts';
import type { Store } from '../store/store.ts';
import type { Acquaintance, MemberIdentity } from './member-history.ts';

export interface MemberDisksOptions {
  /** Disks of the cluster before a recovery do not count: members were chosen anew (ADR 0017). */
  readonly clusterId: string;
  readonly engine: Pick<Engine, 'get'>;
  /** Resolves once durable. */
  readonly write: (operations: readonly WriteOperation[]) => Promise<void>;
}

const RECORD_VERSION = 1;
const NONCE_BYTES_MAX = 64;

interface Place {
  /** The member calls from its configured address. */
  readonly isAtHome: boolean;
  /** The membership lists this disk, so it replaces any earlier one of its name. */
  readonly isListed?: boolean;
}

export class MemberDisks {
  readonly #options: MemberDisksOptions;
  /** By name, the last of those that are answered one after the other. */
  readonly #answers = new Map<string, Promise<unknown>>();

  constructor(options: MemberDisksOptions) {
    this.#options = options;
  }

  /**
   * Resolves once what is new is remembered durably. Who does not speak from the address that is
   * configured for the member may run on a copy while the member lives: its start replaces none.
   */
  remember(member: MemberIdentity, place: Place): Promise<Acquaintance> {
    const before = this.#answers.get(member.name) ?? Promise.resolve();
    const answer = before.then(
      () => this.#remember(member, place),
      () => this.#remember(member, place),
    );
    this.#answers.set(member.name, answer);
    return answer;
  }

  async #remember(
    { name, nonce, start }: MemberIdentity,
    { isAtHome, isListed }: Place,
  ): Promise<Acquaintance> {
    const { engine, clusterId, write } = this.#options;
    const { incarnation } = start;
    const key = memberDiskKey(name);
    const known = readMemberDisk(engine, key);
    const isKnown = known?.clusterId === clusterId;
    if (isKnown && !equalBytes(known.nonce, nonce)) {
      if (isListed !== true) return 'other-disk';
    } else if (isKnown) {
      if (!continuesFrom(start, known.incarnation)) return 'left-behind';
      if (known.incarnation === incarnation || !isAtHome) return 'remembered';
    }
    const value = encodeMemberDisk(key, { clusterId, nonce, incarnation });
    await write([{ type: 'put', key, value }]);
    return 'remembered';
  }
}

export interface MemberDisk {
  readonly clusterId: string;
  readonly nonce: Uint8Array;
  /** The newest start. */
  readonly incarnation: number;
}

export function encodeMemberDisk(key: Uint8Array, disk: MemberDisk): Uint8Array {
  const writer = new ByteWriter().text(disk.clusterId).bytes(disk.nonce).u64(disk.incarnation);
  return checksummedRecord(RECORD_VERSION, key, writer.finish());
}

/**
 * Undefined also when the record is damaged: others remember as well, and this one does again from
 * now on.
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
}

/** Undefined for every other question. */
export function probeOwnGroup(
  { request }: PeerRequest,
  from: { readonly address: string },
  group: OwnGroup,
): Promise<PeerResponseInit> | undefined {
  if (request.case !== 'probeReplica' || request.value.shardId !== PROPHET_SHARD) {
    return undefined;
  }
  return answer(request.value, from, group);
}

async function answer(
  { memberName, memberNonce, incarnation, earlierIncarnations }: ProbeReplicaRequest,
  from: { readonly address: string },
  { store, disks, addressBook, versions }: OwnGroup,
): Promise<PeerResponseInit> {
  let met: Acquaintance = 'remembered';
  if (memberName !== '') {
    const isSound = memberNonce.length > 0 && memberNonce.length <= NONCE_BYTES_MAX;
    const member = addressBook.memberNamed(memberName);
    if (!isSound || member === undefined) {
      throw new MatrixError('INVALID_ARGUMENT', 'Who asks is no member of Prophet');
    }
    const start = { incarnation, earlier: earlierIncarnations };
    const nonce = Uint8Array.from(memberNonce);
    const isAtHome = member.address === from.address;
    const isListed = addressBook.members.some((other) => equalBytes(other.nonce, nonce));
    met = await disks
      .remember({ name: memberName, nonce, start }, { isAtHome, isListed })
      .catch((cause: unknown) => {
        throw new MatrixError('UNAVAILABLE', 'This node cannot remember anybody now', { cause });
      });
  }
  const removal = store.membersOf(PROPHET_SHARD);
  const value = {
    ...versions(),
    ...(removal && { shard: toShard(removal) }),
    hasHistory: hasHistory(store) || addressBook.membership !== undefined,
    hasOtherDisk: met === 'other-disk',
    isLeftBehind: met === 'left-behind',
  };
  return { response: { case: 'probeReplica', value } };
}

/** Whoever has seen a term beyond the first one has seen an election. */
function hasHistory(store: Store): boolean {
  const replica = store.replica(PROPHET_SHARD);
  const hasVoted = replica !== undefined && replica.term > FIRST_ENTRY.term;
  // A damaged replica had one, although it cannot tell any more what it was.
  return hasVoted || store.isQuarantined(PROPHET_SHARD);
}
