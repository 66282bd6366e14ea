// Decides when a founder of Prophet may start to vote. A founder with data votes immediately. One
// with an empty data directory may have lost its votes with a disk, so it waits until one of these
// holds:
//
// - Prophet's leader confirms that no other disk has participated under this name.
// - Every founder reports that it has no history, and no other node has shown that the cluster
//   exists, as on its first start. A founder that does not respond may hold the cluster's state.
//
// The other members record its disk before it votes. Once there is a leader, it claims its name for
// that disk in Prophet's log (ADR 0008).

import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { sleep } from '../../../lib/kernel/clock.ts';
import type { Member } from '../../../lib/kernel/cluster/membership.ts';
import { DiskFaultError } from '../../../lib/kernel/cluster/node-exit-codes.ts';
import { NO_ID, PROPHET_SHARD, type ReplicaId } from '../../../lib/kernel/ids.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type { Store } from '../../core/store/store.ts';
import type { AddressBook, PeerAccess } from '../../prophet/client/address-book.ts';
import type { ProphetService } from '../../prophet/client/prophet-calls.ts';
import { askHistory, type History, introduce } from './member-history.ts';
import type { OwnIdentity } from './own-identity.ts';

export interface ProphetStartOptions extends PeerAccess {
  readonly observer: Observer;
  readonly prophet: Pick<ProphetService, 'probeMember'>;
  readonly name: string;
  readonly identity: Pick<OwnIdentity, 'nonce' | 'start' | 'facts'>;
  /** `--join`: the cluster exists, so this node never founds one. */
  readonly isJoining?: boolean | undefined;
  /** Whether this node's disk or a peer's handshake has shown that the cluster exists. */
  readonly knowsCluster: () => boolean;
  readonly isStopped: () => boolean;
}

const PROBE_TIMEOUT_MS = 1000;
const RETRY_MS = 100;
const CLAIM_RETRY_MS = 1000;
/** Rounds between two log lines. */
const ROUNDS_PER_LINE = 50;

export interface FounderOptions extends ProphetStartOptions {
  readonly store: Store;
  /**
   * Called once it is clear that the member has not lost a disk. The store must wait for this: if
   * it registered with an empty disk, it would replace the store on the lost disk, which may come
   * back.
   */
  readonly onAdmitted: () => void;
  /** Called when the member starts to participate in elections. */
  readonly onVotes: () => void;
}

/** Starts this node's Prophet member. Starts nothing if the node is not a configured member. */
export async function startFounder(options: FounderOptions): Promise<void> {
  if (options.isStopped()) return;
  const { store, addressBook, observer, name } = options;
  const member = addressBook.memberNamed(name);
  if (member === undefined) {
    options.onAdmitted();
    return;
  }
  const isKnown = store.isQuarantined(PROPHET_SHARD) || store.replica(PROPHET_SHARD) !== undefined;
  if (!isKnown) {
    await waitUntilMayVote(options);
    if (options.isStopped()) return;
    const local = { replicaId: member.replicaId, storeId: NO_ID, role: 'voter' } as const;
    await store.createReplica(prophetMeta(addressBook), local);
  }
  options.onAdmitted();
  if (store.isQuarantined(PROPHET_SHARD)) {
    // The replica has lost its votes, so it must not vote. The node's store keeps serving.
    observer.log.error({ member: name }, 'Prophet member is corrupt and will not vote');
    return;
  }
  options.onVotes();
  await claimMember(options);
}

/** Prophet's initial Raft group. Its members are configured, and are the same on all nodes. */
function prophetMeta(addressBook: AddressBook): ShardMeta {
  return {
    id: PROPHET_SHARD,
    start: EMPTY,
    end: EMPTY,
    epoch: { generation: 1, confVersion: 1 },
    replicas: addressBook.members.map(({ replicaId }) => ({
      replicaId,
      storeId: 0,
      role: 'voter',
    })),
  };
}

/** Resolves when this member may vote. Rejects with DiskFaultError if it never may. */
export async function waitUntilMayVote(options: ProphetStartOptions): Promise<void> {
  const { clock, observer, addressBook } = options;
  const others = addressBook.members.length - 1;
  const majority = Math.floor(addressBook.members.length / 2) + 1;
  for (let round = 0; !options.isStopped(); round += 1) {
    const histories = await askOthers(options);
    if (options.isStopped()) return;
    const exists = histories.includes('some') || options.knowsCluster();
    if (!exists && !histories.includes('unknown') && options.isJoining !== true) {
      if (await isRememberedBy(majority - 1, options)) return;
    } else {
      const hasTakenPart = await askLeader(options);
      if (hasTakenPart === true) throw lostDiskError(options.name);
      // Enough members to overlap with any set that recorded an earlier disk on a first start.
      if (hasTakenPart === false && (await isRememberedBy(others - majority + 2, options))) return;
    }
    if (round % ROUNDS_PER_LINE === 0) {
      const unreachable = othersOf(options)
        .filter((_, at) => histories[at] === 'unknown')
        .map(({ name }) => name);
      observer.log.info(
        { unreachable, clusterExists: exists },
        'Waiting for other Prophet members',
      );
    }
    await sleep(clock, RETRY_MS);
  }
}

/**
 * Asks the other members to record this disk before the first vote, so that a later disk under this
 * name is detected. Returns whether at least `wanted` did. Rejects with DiskFaultError if a member
 * knows another disk.
 */
async function isRememberedBy(wanted: number, options: ProphetStartOptions): Promise<boolean> {
  const { name, identity } = options;
  const { nonce, start } = identity;
  const verdicts = await Promise.all(
    othersOf(options).map(({ address }) =>
      introduce(options, { address, member: { name, nonce, start } }),
    ),
  );
  // The responses may have brought a membership in which this name is free again.
  if (options.isStopped()) return false;
  if (verdicts.includes('other-disk')) throw lostDiskError(name);
  return verdicts.filter((verdict) => verdict === 'remembered').length >= wanted;
}

/**
 * Claims the member's name for this disk at Prophet's leader, so that another disk under the name
 * is detected. Retries until a leader responds. Rejects with DiskFaultError if another disk was
 * first.
 */
export async function claimMember(options: ProphetStartOptions): Promise<void> {
  while (!options.isStopped()) {
    const hasTakenPart = await askLeader(options);
    if (hasTakenPart === true) throw lostDiskError(options.name);
    if (hasTakenPart === false) return;
    await sleep(options.clock, CLAIM_RETRY_MS);
  }
}

export function lostDiskError(name: string): DiskFaultError {
  return new DiskFaultError(
    'forgottenMember',
    `Prophet member ${name} previously ran with another data directory and has lost its Raft state. ` +
      'On Kubernetes, the operator replaces the member unless failover.mode is Manual. Otherwise, ' +
      `restore the old directory, or run \`mkv prophet replace ${name}\` and restart this node`,
  );
}

export function othersOf({ addressBook, name }: ProphetStartOptions): readonly Member[] {
  return addressBook.members.filter((member) => member.name !== name);
}

function askOthers(options: ProphetStartOptions): Promise<readonly History[]> {
  return Promise.all(othersOf(options).map(({ address }) => askHistory(options, address)));
}

/** Claims the name. True when another disk has it, undefined when no leader responds. */
export async function askLeader(
  options: ProphetStartOptions,
  replicaId: ReplicaId = NO_ID,
): Promise<boolean | undefined> {
  const { clock, prophet, name, identity } = options;
  const { nonce } = identity;
  try {
    const response = await prophet.probeMember(
      { name, nonce, replicaId },
      clock.now() + PROBE_TIMEOUT_MS,
    );
    return response.hasTakenPart;
  } catch {
    return undefined;
  }
}
