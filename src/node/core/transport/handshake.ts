// Verifies the identity of peers. Every stream begins with a hello in both directions, because an
// address does not identify a store: pods reuse addresses, and a store that lost its disk returns
// as a different store (lesson 12). The fence records the newest process seen for each store and
// locks out older ones.
//
// A copied data directory has the identity of the original (ADR 0008). Two clusters that are copies
// of each other have their Prophet members at different addresses, and reject each other. Within a
// cluster, a process that does not succeed the newest known incarnation of its store is "left
// behind" and must exit.
//
// Hellos also spread the cluster version, Prophet's membership (ADR 0041) and the protection
// record (ADR 0081) from node to node.

import { forgetOldest } from '../../../lib/collections/forget-oldest.ts';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { isRecoveryOf } from '../../../lib/kernel/cluster/cluster-lineage.ts';
import {
  OLDEST_CLUSTER_VERSION,
  SUPPORTED_CLUSTER_VERSION,
} from '../../../lib/kernel/cluster/cluster-version.ts';
import {
  continuesFrom,
  copiedStore,
  NEVER_STARTED,
  type Start,
} from '../../../lib/kernel/cluster/incarnation.ts';
import {
  type ClusterFacts,
  type MemberAddress,
  mergeFacts,
  NO_FACTS,
} from '../../../lib/kernel/cluster/membership.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import type { Hello, HelloInit } from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { fromMembership } from '../../../lib/wire/protobuf/membership-codec.ts';
import { formatMembers, isSameCluster } from './same-cluster.ts';

/** Peers with a lower version are rejected. A higher version may add only ignorable fields. */
const PROTOCOL_VERSION = 1;

/** Far above any real number of stores. Beyond it, the oldest fence is evicted. */
const FENCES_MAX = 65_536;

const TEXT_LENGTH_MAX = 256;

export interface Peer {
  /** NO_ID if the peer has no store id yet. */
  readonly storeId: StoreId;
  readonly address: string;
  /** The incarnation with which the process started. */
  readonly incarnation: number;
  /** The current incarnation of the process. */
  readonly newestIncarnation: number;
  readonly earlierIncarnations: readonly number[];
  /** Identifies the peer's data directory. */
  readonly nonce: Uint8Array;
  readonly supportedVersion: number;
}

export interface Identity extends Start {
  readonly storeId: StoreId;
  /** The incarnation with which the process started. Defaults to `incarnation`. */
  readonly firstIncarnation?: number;
  readonly nonce?: Uint8Array;
  /** The cluster version and Prophet's membership, as they are durable on this node. */
  readonly facts?: ClusterFacts;
}

/** A store as registered with Prophet. */
export interface Registered {
  readonly id: StoreId;
  readonly address: string;
  /** The incarnation that registered last. */
  readonly incarnation: number;
}

export interface HandshakeOptions {
  readonly clusterId: string;
  readonly address: string;
  readonly prophetMembers: readonly MemberAddress[];
  /** The highest cluster version that this node supports; that of this release by default. */
  readonly supportedVersion?: number | undefined;
  /** Called when a peer reports newer facts. */
  readonly onFacts: (facts: ClusterFacts) => void;
  /** The store as this node has recorded it as a Prophet member, if at all. */
  readonly recordOf: (storeId: StoreId) => Registered | undefined;
  /** Called when a peer belongs to a later recovery of this node's cluster. */
  readonly onLeftBehind: (error: MatrixError) => void;
}

export class Handshake {
  readonly #onLeftBehind: HandshakeOptions['onLeftBehind'];
  readonly #recordOf: HandshakeOptions['recordOf'];
  readonly #clusterId: string;
  readonly #address: string;
  readonly #prophetMembers: string;
  readonly #supportedVersion: number;
  readonly #onFacts: HandshakeOptions['onFacts'];
  #newestFacts = NO_FACTS;
  #identity: Identity = { storeId: NO_ID, ...NEVER_STARTED };
  readonly #fences = new Map<StoreId, Peer>();
  #registered: ReadonlyMap<StoreId, Registered> = new Map();

  constructor(options: HandshakeOptions) {
    this.#onLeftBehind = options.onLeftBehind;
    this.#recordOf = options.recordOf;
    this.#clusterId = options.clusterId;
    this.#address = options.address;
    this.#prophetMembers = formatMembers(options.prophetMembers);
    this.#supportedVersion = options.supportedVersion ?? SUPPORTED_CLUSTER_VERSION;
    this.#onFacts = options.onFacts;
  }

  identify(identity: Identity): void {
    this.#identity = identity;
    this.#newestFacts = mergeFacts(this.#newestFacts, identity.facts ?? NO_FACTS);
  }

  /** Replaces the list of stores that are registered with Prophet. */
  learn(stores: readonly Registered[]): void {
    this.#registered = new Map(stores.map((store) => [store.id, store]));
  }

  hello(toStoreId: StoreId): HelloInit {
    const {
      storeId,
      incarnation,
      earlier,
      firstIncarnation,
      nonce = EMPTY,
      facts = NO_FACTS,
    } = this.#identity;
    return {
      clusterId: this.#clusterId,
      fromStoreId: storeId,
      incarnation: firstIncarnation ?? incarnation,
      newestIncarnation: incarnation,
      earlierIncarnations: earlier,
      prophetMembers: this.#prophetMembers,
      nonce,
      supportedVersion: this.#supportedVersion,
      clusterVersion: facts.clusterVersion,
      ...(facts.membership && { membership: facts.membership }),
      protection: facts.protection ?? 0,
      fromAddress: this.#address,
      toStoreId,
      protocolVersion: PROTOCOL_VERSION,
    };
  }

  /**
   * Throws STORE_MISMATCH or UNSUPPORTED if this node must not talk to the sender. Throws
   * LEFT_BEHIND if the sender's cluster was recovered without it, or if it runs on an outdated copy
   * of its store.
   */
  verify(hello: Hello | undefined): Peer {
    if (hello === undefined)
      throw new MatrixError('INVALID_ARGUMENT', 'Stream did not start with a hello');
    if (hello.clusterId !== this.#clusterId) throw this.#rejectCluster(hello);
    if (hello.protocolVersion < PROTOCOL_VERSION) {
      throw new MatrixError(
        'UNSUPPORTED',
        `Peer ${truncate(hello.fromAddress)} uses protocol version ${hello.protocolVersion}, ` +
          `but at least ${PROTOCOL_VERSION} is required`,
      );
    }
    if (hello.supportedVersion < OLDEST_CLUSTER_VERSION) throw oldReleaseError(hello);
    const membership = fromMembership(hello.membership);
    const ours = { configured: this.#prophetMembers, membership: this.#newestFacts.membership };
    const theirs = { configured: hello.prophetMembers, membership };
    if (!isSameCluster(ours, theirs)) throw copiedClusterError(hello);
    const { clusterVersion, protection } = hello;
    const facts = mergeFacts(this.#newestFacts, { clusterVersion, membership, protection });
    this.checkTarget(hello.toStoreId);
    const peer = {
      storeId: hello.fromStoreId,
      address: truncate(hello.fromAddress),
      incarnation: hello.incarnation,
      newestIncarnation: hello.newestIncarnation,
      earlierIncarnations: hello.earlierIncarnations,
      nonce: Uint8Array.from(hello.nonce.subarray(0, TEXT_LENGTH_MAX)),
      supportedVersion: hello.supportedVersion,
    };
    this.#checkVersion(peer, facts);
    if (facts !== this.#newestFacts) {
      this.#newestFacts = facts;
      this.#onFacts(facts);
    }
    if (!this.#isSuccessor(peer)) throw copiedStore(`${peer.storeId} at ${peer.address}`);
    this.checkFence(peer);
    return peer;
  }

  /**
   * Whether the process may act for its store: it runs at the address that Prophet has for the
   * store, or its incarnation has registered. Otherwise it could be running on a copy of the data
   * directory while the original is still up. A store that Prophet has not listed is trusted.
   */
  isTrusted(peer: Peer): boolean {
    const known = this.#registered.get(peer.storeId);
    return known === undefined || isRegisteredAs(peer, known);
  }

  /** Whether a peer has had a store id, which only a running Prophet assigns. */
  get hasMetStore(): boolean {
    return this.#fences.size > 0;
  }

  /** The newest facts that any peer has sent. */
  get newestFacts(): ClusterFacts {
    return this.#newestFacts;
  }

  /** Whether the cluster version has been raised beyond the peer's release. */
  isOutdated({ supportedVersion }: Peer): boolean {
    return supportedVersion < this.#newestFacts.clusterVersion;
  }

  /** Throws UNSUPPORTED unless both nodes support the version of the cluster. */
  #checkVersion({ address, supportedVersion }: Peer, { clusterVersion }: ClusterFacts): void {
    const isPeerOld = supportedVersion < clusterVersion;
    if (!isPeerOld && this.#supportedVersion >= clusterVersion) return;
    throw new MatrixError(
      'UNSUPPORTED',
      `The cluster has version ${clusterVersion}, but the node at ` +
        `${isPeerOld ? address : this.#address} supports only versions up to ` +
        `${Math.min(supportedVersion, this.#supportedVersion)}: upgrade that node`,
    );
  }

  /** What Prophet's list and this member's own state say about the store. Either may be stale. */
  #recordsOf(storeId: StoreId): readonly Registered[] {
    return [this.#registered.get(storeId), this.#recordOf(storeId)].filter((one) => !!one);
  }

  /** Whether the process succeeds the newest known incarnation of its store. */
  #isSuccessor({
    storeId,
    newestIncarnation: incarnation,
    earlierIncarnations: earlier,
  }: Peer): boolean {
    const start = { incarnation, earlier };
    return this.#recordsOf(storeId).every((known) => continuesFrom(start, known.incarnation));
  }

  /**
   * Whether the process that was accepted first turns out to run on a copy. This node cannot detect
   * that until it has information about the store. A fresh copy descends from the original, so only
   * its address reveals it.
   */
  #isCopy(first: Peer, later: Peer): boolean {
    if (!this.#isSuccessor(later)) return false;
    const isRegistered = (peer: Peer): boolean =>
      this.#recordsOf(peer.storeId).every((known) => isRegisteredAs(peer, known));
    return !this.#isSuccessor(first) || (!isRegistered(first) && isRegistered(later));
  }

  /** Whichever side dialed, the node that was left behind finds out and must exit (ADR 0017). */
  #rejectCluster({ clusterId, fromAddress }: Hello): MatrixError {
    if (isRecoveryOf(this.#clusterId, clusterId)) {
      return leftBehind({ recovered: this.#clusterId, before: clusterId });
    }
    if (isRecoveryOf(clusterId, this.#clusterId)) {
      this.#onLeftBehind(leftBehind({ recovered: clusterId, before: this.#clusterId }));
    }
    return new MatrixError(
      'STORE_MISMATCH',
      `Peer ${truncate(fromAddress)} belongs to cluster ${truncate(clusterId)}, not to ${this.#clusterId}`,
    );
  }

  /** Whether a message is addressed to this store, or to any store at this address. */
  isForUs(toStoreId: StoreId): boolean {
    return toStoreId === NO_ID || toStoreId === this.#identity.storeId;
  }

  /** Throws STORE_MISMATCH if a message is addressed to another store. */
  checkTarget(toStoreId: StoreId): void {
    if (this.isForUs(toStoreId)) return;
    throw new MatrixError(
      'STORE_MISMATCH',
      `Message is for store ${toStoreId}, but ${this.#address} runs store ${this.#identity.storeId}`,
    );
  }

  /**
   * Throws STORE_MISMATCH if a newer process of the peer's store has been seen, and UNSUPPORTED if
   * the cluster version has been raised beyond the peer's release.
   */
  checkFence(peer: Peer): void {
    this.#checkVersion(peer, this.#newestFacts);
    if (peer.storeId === NO_ID) return;
    const newest = this.#fences.get(peer.storeId);
    if (
      newest !== undefined &&
      peer.incarnation < newest.incarnation &&
      !this.#isCopy(newest, peer)
    ) {
      throw new MatrixError(
        'STORE_MISMATCH',
        `Store ${peer.storeId} at ${peer.address} has the stale incarnation ${peer.incarnation}: ` +
          `incarnation ${newest.incarnation} has replaced it`,
      );
    }
    // The incarnation of a copy must not fence out the original.
    if (!this.isTrusted(peer)) return;
    this.#fences.set(peer.storeId, peer);
    forgetOldest(this.#fences, FENCES_MAX);
  }
}

function isRegisteredAs({ address, newestIncarnation }: Peer, known: Registered): boolean {
  return known.address === address || known.incarnation === newestIncarnation;
}

function oldReleaseError({ fromAddress }: Hello): MatrixError {
  return new MatrixError(
    'UNSUPPORTED',
    `The node at ${truncate(fromAddress)} runs a release before 0.2.0, which cannot run beside ` +
      'a release after it: stop all nodes, and start them with the new release',
  );
}

function copiedClusterError({ fromAddress, prophetMembers }: Hello): MatrixError {
  return new MatrixError(
    'STORE_MISMATCH',
    `Node at ${truncate(fromAddress)} has different Prophet members (${truncate(prophetMembers)}): ` +
      'it belongs to a copy of the cluster, or --initial-prophet differs between nodes',
  );
}

/** The error for a peer that fails `isTrusted`. */
export function untrustedPeerError({ address, storeId }: Peer): MatrixError {
  return new MatrixError(
    'STORE_MISMATCH',
    `Store ${storeId} is registered at another address and has not registered at ${address} yet`,
    { retry: 'later' },
  );
}

function leftBehind(names: { readonly recovered: string; readonly before: string }): MatrixError {
  const { recovered, before } = names;
  return new MatrixError(
    'LEFT_BEHIND',
    `Cluster ${truncate(before)} was recovered as ${truncate(recovered)} without this node, so the node cannot join. ` +
      'If the recovery plan includes the node, apply the plan to its data directory first. If the plan ' +
      `counts it as lost, start it with an empty data directory and --cluster-id ${truncate(recovered)}`,
  );
}

/** Limits the length of peer-supplied text that ends up in logs. */
function truncate(text: string): string {
  return text.slice(0, TEXT_LENGTH_MAX);
}
