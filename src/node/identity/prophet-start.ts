// When a founder of Prophet may start to vote. With its data at hand: at once. With an empty data
// directory only if it cannot have voted before, because a disk that is gone has forgotten its
// votes: either Prophet's leader says that nobody of this name has taken part, or a majority of the
// members has no history and no other is known to have one, which is what the first start of a
// cluster looks like. Before it votes the others remember its disk, and once there is a leader it
// claims its name for that disk in Prophet's own log (ADR 0008).

import { EMPTY } from '../../kernel/bytes.ts';
import { type Clock, sleep } from '../../kernel/clock.ts';
import { NO_ID, PROPHET_SHARD, type ReplicaId } from '../../kernel/ids.ts';
import type { Member } from '../../kernel/membership.ts';
import { DiskFaultError } from '../../kernel/node-exit-codes.ts';
import type { Observer } from '../../kernel/observer.ts';
import type { AddressBook } from '../cluster/address-book.ts';
import type { ProphetService } from '../cluster/prophet-calls.ts';
import type { ShardMeta } from '../shard/model/shard-meta.ts';
import type { Store } from '../store/store.ts';
import type { Transport } from '../transport/transport.ts';
import { askHistory, type History, introduce } from './member-history.ts';
import type { OwnIdentity } from './own-identity.ts';

export interface ProphetStartOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly addressBook: AddressBook;
  readonly transport: Pick<Transport, 'call'>;
  readonly prophet: Pick<ProphetService, 'probeMember'>;
  readonly name: string;
  readonly identity: Pick<OwnIdentity, 'nonce' | 'start'>;
  /** `--join`: the cluster exists, so this node never founds one. */
  readonly isJoining?: boolean | undefined;
  readonly isStopped: () => boolean;
}

const ASK_TIMEOUT_MS = 1000;
const RETRY_MS = 100;
const CLAIM_RETRY_MS = 1000;
/** Rounds between two lines of log. */
const ROUNDS_PER_LINE = 50;

export interface FounderOptions extends ProphetStartOptions {
  readonly store: Store;
  /**
   * The member has not lost a disk. Its store has to wait for that: registered with an empty disk,
   * it would take the place of the store on the lost one, which may come back.
   */
  readonly onAdmitted: () => void;
  /** It takes part in elections from now on. */
  readonly onVotes: () => void;
}

/** Makes this node the member of Prophet that its configuration says; nothing where it is none. */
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
    // What it voted for is lost, so that it must not vote; the store beside it serves on.
    observer.log.error({ member: name }, 'Member of Prophet is damaged and stays out of its group');
    return;
  }
  options.onVotes();
  await claimMember(options);
}

/** The group that Prophet runs on: its members are configured and equal on all nodes. */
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

/** Resolves when this member may vote. Rejects PRECONDITION_FAILED when it never may. */
export async function waitUntilMayVote(options: ProphetStartOptions): Promise<void> {
  const { clock, observer, addressBook } = options;
  const others = addressBook.members.length - 1;
  const majority = Math.floor(addressBook.members.length / 2) + 1;
  for (let round = 0; !options.isStopped(); round += 1) {
    const histories = await askOthers(options);
    if (options.isStopped()) return;
    const fresh = 1 + histories.filter((history) => history === 'none').length;
    // One that has seen an election is enough to know that this is no first start.
    if (fresh >= majority && !histories.includes('some') && options.isJoining !== true) {
      if (await isRememberedBy(majority - 1, options)) return;
    } else {
      const hasTakenPart = await askLeader(options);
      if (hasTakenPart === true) throw forgotten(options.name);
      // So many that one of them would know a disk which began with the fewest.
      if (hasTakenPart === false && (await isRememberedBy(others - majority + 2, options))) return;
    }
    if (round % ROUNDS_PER_LINE === 0) {
      observer.log.info({ fresh, majority }, 'Waiting for other members of Prophet');
    }
    await sleep(clock, RETRY_MS);
  }
}

/**
 * Before the first vote: so many others remember this disk from now on, so that the next one under
 * this name is noticed. Rejects PRECONDITION_FAILED when one of them knows another disk.
 */
async function isRememberedBy(wanted: number, options: ProphetStartOptions): Promise<boolean> {
  const { name, identity } = options;
  const { nonce, start } = identity;
  const answers = await Promise.all(
    othersOf(options).map(({ address }) =>
      introduce(options, { address, member: { name, nonce, start } }),
    ),
  );
  // The responses may have brought a membership in which this name is free again.
  if (options.isStopped()) return false;
  if (answers.includes('other-disk')) throw forgotten(name);
  return answers.filter((answer) => answer === 'remembered').length >= wanted;
}

/**
 * Tells Prophet's leader that this disk is the member's, so that another disk under its name is
 * noticed. Asks until there is an answer. Rejects PRECONDITION_FAILED when another disk was first.
 */
export async function claimMember(options: ProphetStartOptions): Promise<void> {
  while (!options.isStopped()) {
    const hasTakenPart = await askLeader(options);
    if (hasTakenPart === true) throw forgotten(options.name);
    if (hasTakenPart === false) return;
    await sleep(options.clock, CLAIM_RETRY_MS);
  }
}

export function forgotten(name: string): DiskFaultError {
  return new DiskFaultError(
    'forgottenMember',
    `Prophet member ${name} took part before with another data directory: ` +
      `restore that one, or run \`mkv prophet replace ${name}\` and start this node again`,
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
    const answer = await prophet.probeMember(
      { name, nonce, replicaId },
      clock.now() + ASK_TIMEOUT_MS,
    );
    return answer.hasTakenPart;
  } catch {
    return undefined;
  }
}
