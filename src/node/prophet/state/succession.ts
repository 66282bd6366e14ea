// Handles replaced disks. A node that lost its disk registers as a new store under its old name and
// takes over the address (lesson 12). The old disk may reappear, for example if it was only
// unmounted. Its store can rejoin until it is removed, which happens once its replicas are
// re-replicated. It must wait while its successor is alive at the same address.
//
// Prophet's leader runs these checks before it proposes a command, not during apply, because
// members of different releases must reach the same state.

import { EMPTY, equalBytes } from '../../../lib/kernel/bytes.ts';
import { continuesFrom, copiedStore } from '../../../lib/kernel/cluster/incarnation.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import type { RegisterStoreRequest } from '../protocol.ts';
import type { ProphetState } from './command-checks.ts';
import { checkRegistration } from './command-checks.ts';
import type { StoreRecord } from './records.ts';

/**
 * The store that replaced this one: it has the same name and another disk, which is either newer or
 * an older one that came back. Undefined while this store still has its address. Also undefined if
 * a node with a different name took the address, because this store may only have moved.
 */
export function successorOf(state: ProphetState, store: StoreRecord): StoreRecord | undefined {
  if (store.address !== '') return undefined;
  for (const other of state.stores.values()) {
    // Skip a store that a recovery declared lost (ADR 0017): the older disk may be the survivor.
    const isLost = other.state === 'removed' && other.address === '';
    if (other.id === store.id || other.name !== store.name || isLost) continue;
    if (other.id > store.id || other.address !== '') return other;
  }
  return undefined;
}

/**
 * Throws if another disk has registered under a running store's name. The code is LEFT_BEHIND, so
 * that the disk is not wiped while its replicas may be needed. On a node that is also a Prophet
 * member the code is STORE_REMOVED, so that the member keeps running.
 */
export function checkSuccession(state: ProphetState, store: StoreRecord): void {
  const successor = successorOf(state, store);
  if (successor === undefined) return;
  const text =
    `${describeSuccession(store, successor)}. This disk's data is kept because shards may need it. ` +
    'You can start it again once the other store has stopped';
  throw new MatrixError(store.isProphetMember ? 'STORE_REMOVED' : 'LEFT_BEHIND', text);
}

function describeSuccession({ id, name }: StoreRecord, successor: StoreRecord): string {
  return `Store ${id} (${name}) was replaced by store ${successor.id}, another disk with the same node name`;
}

/**
 * Throws LEFT_BEHIND if the process does not descend from the store's last registered incarnation
 * (ADR 0008).
 */
function checkStart(
  { id, name, incarnation: known }: StoreRecord,
  { incarnation, earlierIncarnations: earlier = [] }: RegisterStoreRequest,
): void {
  if (!continuesFrom({ incarnation, earlier }, known)) throw copiedStore(`${id} (${name})`);
}

/**
 * Throws UNAVAILABLE while another process of the store is alive at the registered address (ADR
 * 0008).
 */
function checkPlace(
  { id, address, incarnation }: StoreRecord,
  { store, incarnation: requested }: RegisterStoreRequest,
  isAlive: Registrar['isAlive'],
): void {
  const isInPlace = address === '' || store.address === address;
  if (requested === incarnation || isInPlace || !isAlive(id)) return;
  const text = `Store ${id} is running at ${address}: the process at ${store.address} either uses a copy of its data or must wait until the other process has stopped`;
  throw new MatrixError('UNAVAILABLE', text);
}

/** Throws UNAVAILABLE while the store's successor is alive at the requested address. */
function checkReturn(
  state: ProphetState,
  known: StoreRecord,
  { address, isAlive }: { readonly address: string; readonly isAlive: Registrar['isAlive'] },
): void {
  const successor = successorOf(state, known);
  if (successor?.address !== address || !isAlive(successor.id)) return;
  const text = `${describeSuccession(known, successor)}: this disk must wait until that store has stopped`;
  throw new MatrixError('UNAVAILABLE', text);
}

function overtaken(name: string): MatrixError {
  return new MatrixError('UNAVAILABLE', `Another disk of node ${name} is being registered`);
}

export interface Registrar {
  /** True if the store sent a heartbeat recently, or if the leader is too new to know. */
  readonly isAlive: (storeId: StoreId) => boolean;
  readonly propose: () => Promise<number>;
  /** Cancels the decommissioning of a replaced store. */
  readonly reinstate?: (storeId: StoreId) => Promise<void>;
}

/**
 * Serializes the registrations of old and new disks that share a node name, so that an old disk
 * cannot register right behind a new one. Also rejects a new disk while another disk is alive at
 * its address, because a request from a dead process can arrive after its successor's.
 */
export class Registrations {
  /** By node name, the new disk whose registration may be in the log but is not confirmed yet. */
  readonly #newcomers = new Map<string, Uint8Array>();
  /** By node name, the disk that was admitted last, regardless of its command's outcome. */
  readonly #admitted = new Map<string, Uint8Array>();

  /** True for a replaced store whose disk is rejoining. It must not be decommissioned meanwhile. */
  isAdmittedLast({ name, nonce }: Pick<StoreRecord, 'name' | 'nonce'>): boolean {
    return equalBytes(this.#admitted.get(name) ?? EMPTY, nonce);
  }

  /**
   * Throws LEFT_BEHIND for a copy of a disk, and UNAVAILABLE while another disk or process holds
   * the store's name or address.
   */
  async admit(
    state: ProphetState,
    request: RegisterStoreRequest,
    { isAlive, propose, reinstate }: Registrar,
  ): Promise<number> {
    const { store, nonce } = request;
    const { name, address } = store;
    const checked = checkRegistration(state, { type: 'register-store', ...request });
    if ('known' in checked && checked.known === undefined) {
      for (const other of state.stores.values()) {
        const isSameNode = other.name === name && other.address === address;
        if (!isSameNode || other.state === 'removed' || !isAlive(other.id)) continue;
        const text = `Node ${name} is running as store ${other.id} with another disk: this disk must wait until that store has stopped`;
        throw new MatrixError('UNAVAILABLE', text);
      }
      return this.#admitNew({ name, nonce }, propose);
    }
    if ('known' in checked && checked.known !== undefined) {
      checkStart(checked.known, request);
      checkPlace(checked.known, request, isAlive);
      checkReturn(state, checked.known, { address, isAlive });
      const newcomer = this.#newcomers.get(name);
      // The earlier registration was applied, and only its response timed out.
      if (newcomer !== undefined && equalBytes(newcomer, nonce)) this.#newcomers.delete(name);
      else if (newcomer !== undefined) throw overtaken(name);
      this.#admitted.set(name, nonce);
      if (successorOf(state, checked.known) !== undefined) {
        await reinstate?.(checked.known.id);
        if (!this.isAdmittedLast({ name, nonce })) throw overtaken(name);
      }
    }
    return propose();
  }

  async #admitNew(
    { name, nonce }: { readonly name: string; readonly nonce: Uint8Array },
    propose: () => Promise<number>,
  ): Promise<number> {
    this.#newcomers.set(name, nonce);
    this.#admitted.set(name, nonce);
    try {
      const storeId = await propose();
      this.#newcomers.delete(name);
      return storeId;
    } catch (error) {
      if (MatrixError.from(error).outcome === 'not-applied') this.#newcomers.delete(name);
      throw error;
    }
  }
}
