// Who speaks to whom. Every stream begins with a hello in both directions, because an address
// proves nothing: pods get old addresses, and a store that lost its disk comes back as another one
// (lesson 12). The fence keeps the newest process seen of each store, so that what is left of an
// older one can no longer take part.
//
// A copied data directory has the identity of the original (ADR 0008). Two clusters that are copies
// of each other have their members of Prophet at different addresses, and do not talk. Within a
// cluster a process that does not go on from the newest known start of its store was left behind,
// and must end.
//
// Hellos also spread the cluster version and Prophet's membership from node to node (ADR 0041).

import { forgetOldest } from '../../collections/forget-oldest.ts';
import { EMPTY } from '../../kernel/bytes.ts';
import { isRecoveryOf } from '../../kernel/cluster-lineage.ts';
import { reportedVersion, SUPPORTED_CLUSTER_VERSION } from '../../kernel/cluster-version.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { StoreId } from '../../kernel/ids.ts';
import { NO_ID } from '../../kernel/ids.ts';
import { continuesFrom, copiedStore, NEVER_STARTED, type Start } from '../../kernel/incarnation.ts';
import {
  type ClusterFacts,
  type MemberAddress,
  mergeFacts,
  NO_FACTS,
} from '../../kernel/membership.ts';
import type { Hello, HelloInit } from '../../wire/gen/matrixkv/v1/transport_pb.ts';
import { fromMembership } from '../../wire/protobuf/membership-codec.ts';
import { formatMembers, isSameCluster } from './same-cluster.ts';

/** Peers with a lower version are refused; a higher one adds only what can be skipped. */
const PROTOCOL_VERSION = 1;

/** Far more than a cluster has stores; beyond, the store heard of first is forgotten. */
const FENCES_MAX = 65_536;

const TEXT_LENGTH_MAX = 256;

export interface Peer {
  /** NO_ID when the peer does not know it yet. */
  readonly storeId: StoreId;
  readonly address: string;
  /** With which the process began. */
  readonly incarnation: number;
  /** Which it has by now. */
  readonly newestIncarnation: number;
  readonly earlierIncarnations: readonly number[];
  /** Of its data directory; empty from an older release. */
  readonly nonce: Uint8Array;
  readonly supportedVersion: number;
}

export interface Identity extends Start {
  readonly storeId: StoreId;
  /** With which the process began; that of the start when left out. */
  readonly firstIncarnation?: number;
  readonly nonce?: Uint8Array;
  /** As they are on its disk. */
  readonly facts?: ClusterFacts;
}

/** What Prophet says of a store. */
export interface Registered {
  readonly id: StoreId;
  readonly address: string;
  /** Of the process that registered last; 0 when a Prophet of an older release does not say. */
  readonly incarnation: number;
}

export interface HandshakeOptions {
  readonly clusterId: string;
  readonly address: string;
  readonly prophetMembers: readonly MemberAddress[];
  /** The highest cluster version that this node supports; that of this release by default. */
  readonly supportedVersion?: number | undefined;
  /** A peer knows a higher cluster version or a newer membership. */
  readonly onFacts: (facts: ClusterFacts) => void;
  /**
   * What this node itself has written down as a member of Prophet; undefined when it knows nothing.
   */
  readonly newestStartOf: (storeId: StoreId) => number | undefined;
  /** A peer belongs to a later recovery of this node's cluster. */
  readonly onLeftBehind: (error: MatrixError) => void;
}

export class Handshake {
  readonly #onLeftBehind: HandshakeOptions['onLeftBehind'];
  readonly #newestStartOf: HandshakeOptions['newestStartOf'];
  readonly #clusterId: string;
  readonly #address: string;
  readonly #prophetMembers: string;
  readonly #supportedVersion: number;
  readonly #onFacts: HandshakeOptions['onFacts'];
  #heard = NO_FACTS;
  #identity: Identity = { storeId: NO_ID, ...NEVER_STARTED };
  readonly #fences = new Map<StoreId, Peer>();
  #registered: ReadonlyMap<StoreId, Registered> = new Map();

  constructor(options: HandshakeOptions) {
    this.#onLeftBehind = options.onLeftBehind;
    this.#newestStartOf = options.newestStartOf;
    this.#clusterId = options.clusterId;
    this.#address = options.address;
    this.#prophetMembers = formatMembers(options.prophetMembers);
    this.#supportedVersion = options.supportedVersion ?? SUPPORTED_CLUSTER_VERSION;
    this.#onFacts = options.onFacts;
  }

  identify(identity: Identity): void {
    this.#identity = identity;
    this.#heard = mergeFacts(this.#heard, identity.facts ?? NO_FACTS);
  }

  /** All stores, as Prophet knows them. */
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
      fromAddress: this.#address,
      toStoreId,
      protocolVersion: PROTOCOL_VERSION,
    };
  }

  /**
   * Throws STORE_MISMATCH or UNSUPPORTED when the sender is none to talk to, and LEFT_BEHIND when
   * its cluster was recovered without it, or its store lives on elsewhere.
   */
  verify(hello: Hello | undefined): Peer {
    if (hello === undefined) throw new MatrixError('INVALID_ARGUMENT', 'Stream without hello');
    if (hello.clusterId !== this.#clusterId) throw this.#refuseCluster(hello);
    if (hello.protocolVersion < PROTOCOL_VERSION) {
      throw new MatrixError(
        'UNSUPPORTED',
        `Peer ${cut(hello.fromAddress)} speaks protocol ${hello.protocolVersion}, ` +
          `at least ${PROTOCOL_VERSION} is needed`,
      );
    }
    const membership = fromMembership(hello.membership);
    const ours = { configured: this.#prophetMembers, membership: this.#heard.membership };
    const theirs = { configured: hello.prophetMembers, membership };
    if (!isSameCluster(ours, theirs)) throw refuseStranger(hello);
    const clusterVersion = reportedVersion(hello.clusterVersion);
    const facts = mergeFacts(this.#heard, { clusterVersion, membership });
    this.checkTarget(hello.toStoreId);
    const peer = {
      storeId: hello.fromStoreId,
      address: cut(hello.fromAddress),
      incarnation: hello.incarnation,
      newestIncarnation: hello.newestIncarnation || hello.incarnation,
      earlierIncarnations: hello.earlierIncarnations,
      nonce: Uint8Array.from(hello.nonce.subarray(0, TEXT_LENGTH_MAX)),
      supportedVersion: reportedVersion(hello.supportedVersion),
    };
    this.#checkVersion(peer, facts);
    if (facts !== this.#heard) {
      this.#heard = facts;
      this.#onFacts(facts);
    }
    if (!this.#goesOn(peer)) throw copiedStore(`${peer.storeId} at ${peer.address}`);
    this.checkFence(peer);
    return peer;
  }

  /**
   * Whether the process speaks for its store: it does at the address where Prophet knows the store,
   * and elsewhere once it is registered there. Until then it may be one that runs on a copy while
   * the original lives.
   */
  isTrusted({ storeId, address, newestIncarnation }: Peer): boolean {
    const known = this.#registered.get(storeId);
    return (
      known === undefined || known.address === address || known.incarnation === newestIncarnation
    );
  }

  /** The newest facts that any peer has sent. */
  get heard(): ClusterFacts {
    return this.#heard;
  }

  /** Whether the cluster version has been raised beyond the peer's release. */
  isOutdated({ supportedVersion }: Peer): boolean {
    return supportedVersion < this.#heard.clusterVersion;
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

  /** Whether this process goes on from the newest start of its store that is known by now. */
  #goesOn({
    storeId,
    newestIncarnation: incarnation,
    earlierIncarnations: earlier,
  }: Peer): boolean {
    const known = [this.#registered.get(storeId)?.incarnation, this.#newestStartOf(storeId)];
    return known.every(
      (other) => other === undefined || continuesFrom({ incarnation, earlier }, other),
    );
  }

  /**
   * The one that was let in first may run on a copy: while this node knows nothing of a store it
   * cannot tell.
   */
  #isCopy(first: Peer, later: Peer): boolean {
    return !this.#goesOn(first) && this.#goesOn(later);
  }

  /**
   * Both sides learn who of them was left behind, whoever called: that node must end (ADR 0017).
   */
  #refuseCluster({ clusterId, fromAddress }: Hello): MatrixError {
    if (isRecoveryOf(this.#clusterId, clusterId)) {
      return leftBehind({ recovered: this.#clusterId, before: clusterId });
    }
    if (isRecoveryOf(clusterId, this.#clusterId)) {
      this.#onLeftBehind(leftBehind({ recovered: clusterId, before: this.#clusterId }));
    }
    return new MatrixError(
      'STORE_MISMATCH',
      `Peer ${cut(fromAddress)} is of cluster ${cut(clusterId)}, this node of ${this.#clusterId}`,
    );
  }

  /** Whether something is meant for this store, or for whichever one is here. */
  isForUs(toStoreId: StoreId): boolean {
    return toStoreId === NO_ID || toStoreId === this.#identity.storeId;
  }

  /** Throws STORE_MISMATCH when something is meant for another store than this one. */
  checkTarget(toStoreId: StoreId): void {
    if (this.isForUs(toStoreId)) return;
    throw new MatrixError(
      'STORE_MISMATCH',
      `Meant for store ${toStoreId}, but at ${this.#address} is store ${this.#identity.storeId}`,
    );
  }

  /**
   * Throws STORE_MISMATCH when a later process of that store has been heard of, and UNSUPPORTED
   * when the cluster version has been raised beyond the peer's release.
   */
  checkFence(peer: Peer): void {
    this.#checkVersion(peer, this.#heard);
    if (peer.storeId === NO_ID) return;
    const newest = this.#fences.get(peer.storeId);
    if (
      newest !== undefined &&
      peer.incarnation < newest.incarnation &&
      !this.#isCopy(newest, peer)
    ) {
      throw new MatrixError(
        'STORE_MISMATCH',
        `Store ${peer.storeId} at ${peer.address} began as incarnation ${peer.incarnation}, ` +
          `but ${newest.incarnation} was seen`,
      );
    }
    // The number of a copy must not shut the original out.
    if (!this.isTrusted(peer)) return;
    this.#fences.set(peer.storeId, peer);
    forgetOldest(this.#fences, FENCES_MAX);
  }
}

function refuseStranger({ fromAddress, prophetMembers }: Hello): MatrixError {
  return new MatrixError(
    'STORE_MISMATCH',
    `Node at ${cut(fromAddress)} has other members of Prophet (${cut(prophetMembers)}): it belongs to a copy ` +
      'of the cluster, or --initial-prophet is not the same on all nodes',
  );
}

/** Said of a peer that `isTrusted` refuses. */
export function strangerAt({ address, storeId }: Peer): MatrixError {
  return new MatrixError(
    'STORE_MISMATCH',
    `Store ${storeId} is known at another address than ${address}, and has not registered there`,
    { retry: 'later' },
  );
}

function leftBehind(names: { readonly recovered: string; readonly before: string }): MatrixError {
  const { recovered, before } = names;
  return new MatrixError(
    'LEFT_BEHIND',
    `Cluster ${cut(before)} was recovered as ${cut(recovered)} without this node: ` +
      'its data must not take part as it is. If it has a part in the recovery, apply the plan to it first; if it is ' +
      `counted as lost, the node needs an empty data directory and --cluster-id ${cut(recovered)}`,
  );
}

/** For texts of a peer that end up in logs. */
function cut(text: string): string {
  return text.slice(0, TEXT_LENGTH_MAX);
}
