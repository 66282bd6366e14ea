// A node that has lost its disk comes back under its name, as a new store, and takes the address
// over (lesson 12). The old disk may be found again, or was only not mounted: its store comes back
// as long as it is not removed, which happens once its replicas are made up for. While its
// successor speaks at the same address it waits.
//
// Decided by Prophet's leader before it proposes anything, and not while a command is applied:
// members of two releases must come to the same state.

import { EMPTY, equalBytes } from '../../../kernel/bytes.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import type { StoreId } from '../../../kernel/ids.ts';
import { copiedStore, goesOnFrom } from '../../../kernel/incarnation.ts';
import type { RegisterStoreRequest } from '../protocol.ts';
import type { ProphetState } from './command-checks.ts';
import { checkRegistration } from './command-checks.ts';
import type { StoreRecord } from './records.ts';

/**
 * The store that has the name of this one, and another disk: a newer one, or an older one that has
 * come back. Undefined while this one has its address, or when a node of another name has taken
 * that: then it may only have moved.
 */
export function successorOf(state: ProphetState, store: StoreRecord): StoreRecord | undefined {
  if (store.address !== '') return undefined;
  for (const other of state.stores.values()) {
    // Given up in a recovery (ADR 0017), which may go on from the older disk.
    const isLost = other.state === 'removed' && other.address === '';
    if (other.id === store.id || other.name !== store.name || isLost) continue;
    if (other.id > store.id || other.address !== '') return other;
  }
  return undefined;
}

/**
 * Throws when the name of a running store has come back with another disk: LEFT_BEHIND as long as
 * its replicas may be needed, so that nobody empties the disk. The member of Prophet beside the
 * store goes on: there it is STORE_REMOVED.
 */
export function checkSuccession(state: ProphetState, store: StoreRecord): void {
  const successor = successorOf(state, store);
  if (successor === undefined) return;
  const text =
    `${describeSuccession(store, successor)}. What is on this one is kept, as shards may need it: when the other ` +
    'one is silent, this one can be started again';
  throw new MatrixError(store.isProphetMember ? 'STORE_REMOVED' : 'LEFT_BEHIND', text);
}

function describeSuccession({ id, name }: StoreRecord, successor: StoreRecord): string {
  return `Store ${id} (${name}) was replaced by store ${successor.id}, another disk under its name`;
}

/**
 * Throws LEFT_BEHIND when the process does not go on from the one that spoke for the store last
 * (ADR 0008).
 */
function checkStart(
  { id, name, incarnation: known }: StoreRecord,
  { incarnation, earlierIncarnations: earlier = [] }: RegisterStoreRequest,
): void {
  if (!goesOnFrom({ incarnation, earlier }, known)) throw copiedStore(`${id} (${name})`);
}

/**
 * Throws UNAVAILABLE while another process speaks for the store at the address where it is known
 * (ADR 0008).
 */
function checkPlace(
  { id, address, incarnation }: StoreRecord,
  { store, incarnation: asking }: RegisterStoreRequest,
  isAlive: Registrar['isAlive'],
): void {
  const isAtHome = address === '' || store.address === address;
  if (asking === incarnation || isAtHome || !isAlive(id)) return;
  const text = `Store ${id} lives at ${address}: a process at ${store.address} runs on a copy of its data, or has to wait until the other is silent`;
  throw new MatrixError('UNAVAILABLE', text);
}

/**
 * Throws UNAVAILABLE while the disk that replaced this one speaks at the address that is asked for.
 */
function checkReturn(
  state: ProphetState,
  known: StoreRecord,
  { address, isAlive }: { readonly address: string; readonly isAlive: Registrar['isAlive'] },
): void {
  const successor = successorOf(state, known);
  if (successor?.address !== address || !isAlive(successor.id)) return;
  const text = `${describeSuccession(known, successor)}: this one has to wait until that is silent`;
  throw new MatrixError('UNAVAILABLE', text);
}

function overtaken(name: string): MatrixError {
  return new MatrixError('UNAVAILABLE', `Another disk of node ${name} is being registered`);
}

export interface Registrar {
  /** Whether the process of this store was heard of a moment ago. */
  readonly isAlive: (storeId: StoreId) => boolean;
  readonly propose: () => Promise<number>;
  /** Undoes what was done to give this replaced store up. */
  readonly reinstate?: (storeId: StoreId) => Promise<void>;
}

/**
 * Lets old disks in one by one with new ones of the same name, so that no old one gets in behind a
 * new one; and no new one while another disk speaks at its address, as what a dead process has sent
 * may arrive behind its successor.
 */
export class Registrations {
  /** By name, the new disk that may be in the log, but is not known to be applied. */
  readonly #newcomers = new Map<string, Uint8Array>();
  /** By name, the disk that was let in last, whatever became of its command. */
  readonly #admitted = new Map<string, Uint8Array>();

  /** True for a replaced store whose disk is coming back: it must not be given up behind that. */
  isAdmittedLast({ name, nonce }: Pick<StoreRecord, 'name' | 'nonce'>): boolean {
    return equalBytes(this.#admitted.get(name) ?? EMPTY, nonce);
  }

  /**
   * Throws LEFT_BEHIND for a copy, and UNAVAILABLE while another disk, or another process, has the
   * place.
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
        const isThere = other.name === name && other.address === address;
        if (!isThere || other.state === 'removed' || !isAlive(other.id)) continue;
        const text = `Node ${name} speaks as store ${other.id}, with another disk: this one has to wait until it is silent`;
        throw new MatrixError('UNAVAILABLE', text);
      }
      return this.#admitNew({ name, nonce }, propose);
    }
    if ('known' in checked && checked.known !== undefined) {
      checkStart(checked.known, request);
      checkPlace(checked.known, request, isAlive);
      checkReturn(state, checked.known, { address, isAlive });
      const newcomer = this.#newcomers.get(name);
      // It is known by now: only the answer had come too late.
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
