// Validates Prophet's commands. The checks run during apply and are pure, so every replica gets the
// same result from the same state.

import type { Policy } from '../../../lib/auth/policy.ts';
import { compareBytes, equalBytes, isEmptyRange } from '../../../lib/kernel/bytes.ts';
import type { ClusterFacts } from '../../../lib/kernel/cluster/membership.ts';
import type { ErrorCode } from '../../../lib/kernel/errors.ts';
import type { ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import { LIMITS } from '../prophet-config.ts';
import type { CatalogState } from './catalog-state.ts';
import type { Command } from './commands.ts';
import type { ClusterRecord, StoreRecord } from './records.ts';

/** Prophet's replicated state. */
export interface ProphetState extends ClusterFacts {
  readonly cluster: ClusterRecord;
  readonly stores: ReadonlyMap<StoreId, StoreRecord>;
  readonly shards: ReadonlyMap<ShardId, ShardMeta>;
  /** The Prophet members that have taken part, by name, with the nonces of their disks. */
  readonly members: ReadonlyMap<string, Uint8Array>;
  readonly policy: Policy;
  readonly catalog: Pick<CatalogState, 'isDropped' | 'lastRevisionOf'>;
}

export interface Rejection {
  readonly code: ErrorCode;
  readonly text: string;
}

export type CommandOf<T extends Command['type']> = Extract<Command, { type: T }>;

const TEXT_MAX = 512;
const NONCE_MAX = 64;
const LABELS_MAX = 64;
const SPLIT_KEYS_MAX = 1_024;
const REPLICAS_MAX = 64;
/** Far above any real id. A reported id beyond this was never allocated. */
const REPORTED_ID_MAX = 2 ** 52;
/**
 * Leaves space to keep allocating after a wrong reported id, and stays well within the safe
 * integers.
 */
const ID_MAX = REPORTED_ID_MAX + 2 ** 51;

export function checkRegistration(
  state: ProphetState,
  command: CommandOf<'register-store'>,
): { readonly rejection: Rejection } | { readonly known: StoreRecord | undefined } {
  const malformed = describeMalformed(command);
  if (malformed !== '') return { rejection: { code: 'INVALID_ARGUMENT', text: malformed } };
  const { store, nonce, incarnation } = command;
  const known = store.id === NO_ID ? storeByNonce(state, nonce) : state.stores.get(store.id);
  if (known === undefined) {
    if (store.id !== NO_ID) return mismatch(`Store ${store.id} is not registered in this cluster`);
    if (state.stores.size < LIMITS.storesMax) return { known };
    return {
      rejection: {
        code: 'OVERLOADED',
        text: `The cluster has reached its limit of ${LIMITS.storesMax} stores`,
      },
    };
  }
  const fenced = checkIdentity(known, { nonce, incarnation });
  return fenced === undefined ? { known } : { rejection: fenced };
}

/** Checks that a process has the store's disk and is not an older incarnation (ADR 0008). */
export function checkIdentity(
  store: StoreRecord,
  claim: { readonly nonce: Uint8Array; readonly incarnation: number },
): Rejection | undefined {
  if (!equalBytes(store.nonce, claim.nonce)) {
    return mismatch(`Store ${store.id} belongs to another data directory`).rejection;
  }
  if (store.state === 'removed') {
    const text =
      `Store ${store.id} (${store.name}) was drained and removed from the cluster: ` +
      'start the node with an empty data directory to join as a new store';
    return { code: 'STORE_REMOVED', text };
  }
  if (claim.incarnation < store.incarnation) {
    const { incarnation } = claim;
    const text = `Store ${store.id} runs as incarnation ${store.incarnation}, not ${incarnation}`;
    return mismatch(text).rejection;
  }
  return undefined;
}

export function checkStateChange(
  state: ProphetState,
  command: CommandOf<'set-store-state'>,
): { readonly rejection: Rejection } | { readonly store: StoreRecord } {
  const store = state.stores.get(command.storeId);
  if (store === undefined) {
    return { rejection: { code: 'NOT_FOUND', text: `Store ${command.storeId} does not exist` } };
  }
  if (store.state === command.state) return { store };
  const text = describeForbidden(state, store, command.state);
  return text === '' ? { store } : { rejection: { code: 'PRECONDITION_FAILED', text } };
}

function describeForbidden(state: ProphetState, store: StoreRecord, wanted: string): string {
  if (store.state === 'removed') return `Store ${store.id} (${store.name}) was removed`;
  if (wanted === 'draining') {
    const others = storesLeft(state, store.id);
    return describeTooFew(store.id, state.cluster.maxReplicas, others.length);
  }
  if (wanted !== 'removed') return '';
  if (store.state !== 'draining') return `Store ${store.id} was not drained`;
  const held = [...state.shards.values()].filter((shard) =>
    shard.replicas.some((replica) => replica.storeId === store.id),
  );
  return held.length === 0 ? '' : `Store ${store.id} still holds ${held.length} replicas`;
}

/** The other serving stores. A store whose disk was replaced does not count (lesson 12). */
export function storesLeft(state: ProphetState, without: StoreId): readonly StoreRecord[] {
  return [...state.stores.values()].filter(
    (store) => store.id !== without && store.state === 'serving' && store.address !== '',
  );
}

/** Why a drain could never finish (lesson 11), or '' if there are enough other stores. */
export function describeTooFew(storeId: StoreId, maxReplicas: number, others: number): string {
  if (maxReplicas === 0) {
    return `Cannot drain store ${storeId}: the cluster is still starting and has no replica count yet`;
  }
  if (others >= maxReplicas) return '';
  const stores = others === 1 ? 'store is' : 'stores are';
  return `Cannot drain store ${storeId}: ${maxReplicas} replicas are required and only ${others} other ${stores} available`;
}

export function checkBootstrap(
  state: ProphetState,
  command: CommandOf<'bootstrap'>,
): Rejection | undefined {
  const { storeIds, splitKeys } = command;
  if (state.cluster.isBootstrapped) {
    return { code: 'PRECONDITION_FAILED', text: 'The cluster is already bootstrapped' };
  }
  const isValid =
    storeIds.length > 0 &&
    storeIds.length <= REPLICAS_MAX &&
    new Set(storeIds).size === storeIds.length &&
    storeIds.every((id) => state.stores.get(id)?.state === 'serving');
  if (!isValid) {
    return { code: 'INVALID_ARGUMENT', text: `Cannot bootstrap on stores ${storeIds.join(', ')}` };
  }
  const isAscending = splitKeys.every((key, index) => {
    const before = index === 0 ? new Uint8Array(0) : splitKeys[index - 1];
    return before !== undefined && compareBytes(before, key) < 0;
  });
  if (isAscending && splitKeys.length <= SPLIT_KEYS_MAX) return undefined;
  return {
    code: 'INVALID_ARGUMENT',
    text: `Expected at most ${SPLIT_KEYS_MAX} split keys in ascending order`,
  };
}

/** Describes what is invalid in a reported shard, or returns undefined if it is valid. */
export function checkShard(shard: ShardMeta): string | undefined {
  const { replicas } = shard;
  if (shard.id === NO_ID || shard.id > ID_MAX) return `Shard id ${shard.id} is out of range`;
  if (isEmptyRange(shard)) return `Shard ${shard.id} has an empty range`;
  if (replicas.length === 0 || replicas.length > REPLICAS_MAX) {
    return `Shard ${shard.id} has ${replicas.length} replicas`;
  }
  if (replicas.some((replica) => replica.replicaId === NO_ID || replica.replicaId > ID_MAX)) {
    return `Shard ${shard.id} has a replica with an invalid id`;
  }
  const stores = new Set(replicas.map((replica) => replica.storeId));
  return stores.size === replicas.length
    ? undefined
    : `Shard ${shard.id} has two replicas on one store`;
}

export function highestId(shard: ShardMeta): number {
  return Math.max(shard.id, ...shard.replicas.map((replica) => replica.replicaId));
}

/** True if the shard has an id that was never allocated and is too high to continue from. */
export function hasForeignId(shard: ShardMeta, { nextId }: ClusterRecord): boolean {
  const highest = highestId(shard);
  return highest >= nextId && highest > REPORTED_ID_MAX;
}

function describeMalformed({ store, nonce }: CommandOf<'register-store'>): string {
  const texts = [store.name, store.address, store.httpAddress, store.version];
  const labels = Object.entries(store.labels);
  if (store.name === '' || store.address === '') return 'Store has no name or no address';
  if (nonce.length === 0 || nonce.length > NONCE_MAX)
    return `Invalid nonce length: ${nonce.length} bytes`;
  if (labels.length > LABELS_MAX) return `Store has too many labels: ${labels.length}`;
  const isTooLong = [...texts, ...labels.flat()].some((text) => text.length > TEXT_MAX);
  return isTooLong ? `Description of store ${store.name.slice(0, 64)} is too long` : '';
}

function storeByNonce(state: ProphetState, nonce: Uint8Array): StoreRecord | undefined {
  for (const store of state.stores.values()) if (equalBytes(store.nonce, nonce)) return store;
  return undefined;
}

function mismatch(text: string): { readonly rejection: Rejection } {
  return { rejection: { code: 'STORE_MISMATCH', text } };
}
