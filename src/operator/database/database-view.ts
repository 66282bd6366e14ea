// The operator's view of a cluster, parsed from the responses of its nodes.

import type { SecureContext } from 'node:tls';
import type { NodeHealth } from '../../lib/api/admin/activity.ts';
import {
  type Cluster,
  type ListedStore,
  type Member,
  type Quotas,
  quotasOf,
} from '../../lib/api/admin/cluster.ts';
import { isObject, numberIn } from '../../lib/kernel/json-reader.ts';
import type { MemberState, StoreState } from '../cluster/custom-resource.ts';

export interface NodeEndpoint {
  /** The pod's IP. */
  readonly host: string;
  /** Absent for a pod without TLS. */
  readonly tls?: NodeTls;
}

export interface NodeTls {
  /** The trusted authorities and the operator's certificate. */
  readonly secureContext: SecureContext;
  readonly clusterId: string;
  /** A name for which the node's certificate must also be valid. */
  readonly host?: string;
}

/** What one node says about its own security. */
export interface NodeReport {
  /** Nodes without `--auth` would reject all clients. */
  readonly isProtected: boolean;
  /** The fingerprints of its certificate, and of the authorities that it trusts. */
  readonly fingerprint: string | undefined;
  readonly authorities: readonly string[];
}

/** `name` is the pod's name. A store that was abandoned in a recovery has an empty `address`. */
export interface StoreView
  extends Pick<ListedStore, 'id' | 'name' | 'address' | 'leaders' | 'shards' | 'blockedBy'> {
  readonly state: StoreState;
  /** The size of its shards, which excludes logs and garbage. */
  readonly sizeBytes: number;
  readonly capacityBytes: number;
  /** Whether the store's disk has room for new replicas. */
  readonly isRoomy: boolean;
  readonly corruptReplicas: number;
}

export interface MemberView extends Pick<Member, 'name' | 'isUp' | 'isCaughtUp'> {
  /** A replacement has the same name and a new id. */
  readonly id: number;
  readonly state: MemberState;
}

export interface DatabaseView
  extends Pick<Cluster, 'clusterId' | 'shards' | 'shardsUnderReplicated' | 'shardsWithoutLeader'> {
  /** The node that responded. */
  readonly source: NodeEndpoint;
  readonly isBootstrapped: boolean;
  readonly clusterVersion: number;
  /** The name of the pod that leads Prophet, or '' if no leader is known. */
  readonly leader: string;
  readonly members: readonly MemberView[];
  readonly stores: readonly StoreView[];
  /** Prophet's leader is new and does not know the leaders of all shards yet. */
  readonly isAwaitingReports: boolean;
  /** Prophet's circuit breaker is open. */
  readonly isRepairPaused: boolean;
  readonly quotas?: Quotas;
}

const STORE_STATES: Readonly<Record<string, StoreState>> = {
  up: 'Up',
  disconnected: 'Disconnected',
  down: 'Down',
  draining: 'Draining',
  removed: 'Removed',
};

const MEMBER_STATES: Readonly<Record<string, MemberState>> = {
  voter: 'Voter',
  learner: 'Learner',
  pending: 'Pending',
  leaving: 'Leaving',
};

export function readDatabase(
  cluster: Cluster,
  stores: readonly ListedStore[],
): Omit<DatabaseView, 'source'> {
  const quotas = quotasOf(cluster);
  return {
    ...(quotas && { quotas }),
    clusterId: cluster.clusterId,
    isBootstrapped: cluster.bootstrapped,
    // The first releases report no version.
    clusterVersion: cluster.clusterVersion ?? 1,
    leader: cluster.prophet.leader,
    // An older release lists only the founders, which all vote and have their positions as ids.
    members: cluster.prophet.members.map(({ id, name, state, isUp, isCaughtUp }, position) => ({
      id: id ?? position + 1,
      name,
      state: MEMBER_STATES[state ?? 'voter'] ?? 'Learner',
      isUp,
      isCaughtUp,
    })),
    stores: stores.map((store) => ({
      id: store.id,
      name: store.name,
      state: STORE_STATES[store.state] ?? 'Disconnected',
      address: store.address,
      leaders: store.leaders,
      shards: store.shards,
      sizeBytes: store.sizeBytes,
      capacityBytes: store.capacityBytes ?? 0,
      isRoomy: store.diskLevel === 'roomy',
      blockedBy: store.blockedBy,
      // Throws if it is missing, because a corrupt replica could then go unnoticed.
      corruptReplicas: numberIn(store, 'damagedReplicas'),
    })),
    shards: cluster.shards,
    shardsUnderReplicated: cluster.shardsUnderReplicated,
    shardsWithoutLeader: cluster.shardsWithoutLeader,
    isRepairPaused: cluster.isRepairPaused === true,
    // A leader learns a store's capacity from its first heartbeat.
    isAwaitingReports: stores.some((store) => store.state === 'up' && store.capacityBytes === 0),
  };
}

export function readReport({ auth, tls }: NodeHealth): NodeReport {
  const { fingerprint, authorities = [] } = tls ?? {};
  return { isProtected: auth?.protected === true, fingerprint, authorities };
}

/** Returns the pod's newest store, preferring one that is not removed. A pod may have several. */
export function storeOf(database: DatabaseView, pod: string): StoreView | undefined {
  const own = database.stores.filter(({ name }) => name === pod).sort((a, b) => b.id - a.id);
  return own.find(({ state }) => state !== 'Removed') ?? own[0];
}

export function errorTextIn(body: unknown): string {
  return isObject(body) && typeof body['error'] === 'string' ? body['error'] : '';
}
