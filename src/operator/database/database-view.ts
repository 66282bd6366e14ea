// The operator's view of a cluster, parsed from the responses of its nodes. A field that an older
// node omits is treated as unknown, which never permits a disruptive action.

import type { SecureContext } from 'node:tls';
import {
  isObject,
  type JsonObject,
  numberIn,
  objectIn,
  objectsIn,
  stringIn,
} from '../../lib/kernel/json-reader.ts';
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
  /** False for a release that has no `--auth`. */
  readonly supportsAuth: boolean;
  /** The fingerprints of its certificate, and of the authorities that it trusts. */
  readonly fingerprint: string | undefined;
  readonly authorities: readonly string[];
}

export interface StoreView {
  readonly id: number;
  /** The pod's name. */
  readonly name: string;
  readonly state: StoreState;
  /** The peer address. Empty for a store that was replaced, or abandoned in a recovery. */
  readonly address: string;
  readonly leaders: number;
  readonly shards: number;
  /** The size of its shards, which excludes logs and garbage. */
  readonly sizeBytes: number;
  readonly capacityBytes: number;
  /** Its disk has room for new replicas. */
  readonly isRoomy: boolean;
  /** Why a drain is blocked, or '' if it is not. */
  readonly blockedBy: string;
  readonly corruptReplicas: number;
}

export interface MemberView {
  /** A replacement has the same name and a new id. */
  readonly id: number;
  readonly name: string;
  readonly state: MemberState;
  /** Undefined for a pending member, or if the node does not report it. */
  readonly isUp: boolean | undefined;
  readonly isCaughtUp: boolean | undefined;
}

export interface DatabaseView {
  /** The node that responded. */
  readonly source: NodeEndpoint;
  readonly clusterId: string;
  readonly isBootstrapped: boolean;
  /** Undefined for a release that has no cluster versions. */
  readonly clusterVersion: number | undefined;
  /** The name of the pod that leads Prophet, or '' if no leader is known. */
  readonly leader: string;
  readonly members: readonly MemberView[];
  readonly stores: readonly StoreView[];
  readonly shards: number;
  readonly shardsUnderReplicated: number;
  readonly shardsWithoutLeader: number;
  /** Prophet's leader is new and does not know the leaders of all shards yet. */
  readonly isAwaitingReports: boolean;
  /** Prophet's circuit breaker is open. False for a release that does not report it. */
  readonly isRepairPaused: boolean;
}

/**
 * Prophet's verdict on whether a store may be restarted (`canRestart`) or its volume deleted
 * (`canForget`).
 */
export interface Safety {
  readonly canRestart: boolean;
  readonly canForget: boolean;
  readonly blockers: readonly string[];
}

export interface RestoreView {
  /** `empty`, `in-use`, `restoring`, `finishing` or `restored`. */
  readonly state: string;
  /** The node that responded has `--await-restore`. */
  readonly isAwaited: boolean;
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
  cluster: JsonObject,
  stores: readonly JsonObject[],
): Omit<DatabaseView, 'source'> {
  const prophet = objectIn(cluster, 'prophet');
  return {
    clusterId: stringIn(cluster, 'clusterId'),
    isBootstrapped: cluster['bootstrapped'] === true,
    clusterVersion: optionalNumberIn(cluster, 'clusterVersion'),
    leader: stringIn(prophet, 'leader'),
    // An older release lists only the founders, which all vote and have their positions as ids.
    members: objectsIn(prophet, 'members').map((member, position) => ({
      id: optionalNumberIn(member, 'id') ?? position + 1,
      name: stringIn(member, 'name'),
      state: 'state' in member ? (MEMBER_STATES[stringIn(member, 'state')] ?? 'Learner') : 'Voter',
      isUp: flagIn(member, 'isUp'),
      isCaughtUp: flagIn(member, 'isCaughtUp'),
    })),
    stores: stores.map((store) => ({
      id: numberIn(store, 'id'),
      name: stringIn(store, 'name'),
      state: STORE_STATES[stringIn(store, 'state')] ?? 'Disconnected',
      address: stringIn(store, 'address'),
      leaders: numberIn(store, 'leaders'),
      shards: optionalNumberIn(store, 'shards') ?? Number.NaN,
      sizeBytes: optionalNumberIn(store, 'sizeBytes') ?? Number.NaN,
      capacityBytes: optionalNumberIn(store, 'capacityBytes') ?? 0,
      isRoomy: store['diskLevel'] === 'roomy',
      blockedBy: stringIn(store, 'blockedBy'),
      corruptReplicas: numberIn(store, 'damagedReplicas'),
    })),
    shards: numberIn(cluster, 'shards'),
    shardsUnderReplicated: numberIn(cluster, 'shardsUnderReplicated'),
    shardsWithoutLeader: numberIn(cluster, 'shardsWithoutLeader'),
    isRepairPaused: cluster['isRepairPaused'] === true,
    // A leader learns a store's capacity from its first heartbeat.
    isAwaitingReports: stores.some(
      (store) => store['state'] === 'up' && store['capacityBytes'] === 0,
    ),
  };
}

export function readReport(health: JsonObject): NodeReport {
  const { fingerprint, authorities } = isObject(health['tls']) ? health['tls'] : {};
  return {
    supportsAuth: isObject(health['auth']),
    fingerprint: typeof fingerprint === 'string' ? fingerprint : undefined,
    authorities: Array.isArray(authorities) ? authorities.map(String) : [],
  };
}

export function readRestore(response: JsonObject): RestoreView {
  return { state: stringIn(response, 'state'), isAwaited: response['awaited'] === true };
}

export function readSafety(response: JsonObject): Safety {
  const blockers: unknown = response['blockers'];
  return {
    canRestart: response['canRestart'] === true,
    canForget: response['canForget'] === true,
    blockers: Array.isArray(blockers) ? blockers.map(String) : [],
  };
}

/**
 * A pod may have had several stores. Returns the newest one that is not removed, or else the newest
 * one.
 */
export function storeOf(database: DatabaseView, pod: string): StoreView | undefined {
  const own = database.stores.filter(({ name }) => name === pod).sort((a, b) => b.id - a.id);
  return own.find(({ state }) => state !== 'Removed') ?? own[0];
}

function optionalNumberIn(object: JsonObject, name: string): number | undefined {
  return name in object ? numberIn(object, name) : undefined;
}

function flagIn(object: JsonObject, name: string): boolean | undefined {
  const value = object[name];
  return typeof value === 'boolean' ? value : undefined;
}

export function errorTextIn(body: unknown): string {
  return isObject(body) && typeof body['error'] === 'string' ? body['error'] : '';
}
