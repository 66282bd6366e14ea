// The addresses of Prophet's members and of all stores. Member addresses come from the
// configuration until the first membership change, and from the replicated membership after it.
// Store addresses arrive in heartbeat responses. An address is not an identity, so every call
// checks which node responds (lesson 12).

import { EMPTY } from '../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import {
  foundersOf,
  type Member,
  type MemberAddress,
  type Membership,
  newerMembership,
  ownsReplica,
  resolveMembers,
} from '../../../lib/kernel/cluster/membership.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NO_ID, type ReplicaId, type StoreId } from '../../../lib/kernel/ids.ts';
import type { Transport } from '../../core/transport/transport.ts';
import type { StoreDescriptor } from '../protocol.ts';

/** What a node needs to call another one. */
export interface PeerAccess {
  readonly clock: Clock;
  readonly transport: Pick<Transport, 'call'>;
  readonly addressBook: AddressBook;
}

/** The maximum number of stores that Prophet can register. */
const STORES_MAX = 10_000;

export class AddressBook {
  /** The members that `--initial-prophet` lists. */
  readonly configured: readonly MemberAddress[];
  #membership: Membership | undefined;
  #members: readonly Member[];
  #stores: ReadonlyMap<StoreId, StoreDescriptor> = new Map();
  /** Addresses of stores that contacted this node before Prophet listed them. */
  readonly #observed = new Map<StoreId, string>();
  readonly #lost = new Set<string>();

  constructor(configured: readonly MemberAddress[]) {
    this.configured = configured;
    this.#members = foundersOf(configured);
  }

  get members(): readonly Member[] {
    return this.#members;
  }

  /** The newest membership that this node has received. It may not be persisted yet. */
  get membership(): Membership | undefined {
    return this.#membership;
  }

  learnMembership(membership: Membership | undefined): void {
    if (newerMembership(this.#membership, membership) === this.#membership) return;
    this.#membership = membership;
    this.#members = resolveMembers(membership, this.configured);
  }

  /** False for a member that was removed, and for another data directory that uses its id. */
  mayActAs(replicaId: ReplicaId, nonce: Uint8Array = EMPTY): boolean {
    return this.#membership === undefined || ownsReplica(this.#membership, { replicaId, nonce });
  }

  addressOf(storeId: StoreId): string | undefined {
    const reported = this.#stores.get(storeId)?.address;
    return reported === undefined || reported === '' ? this.#observed.get(storeId) : reported;
  }

  /**
   * The address for clients. Prefers the client port, which also serves gRPC (ADR 0023), because
   * clients may be unable to reach the peer port.
   */
  userAddressOf(storeId: StoreId): string | undefined {
    return this.#stores.get(storeId)?.httpAddress || this.addressOf(storeId);
  }

  /** The stores that Prophet listed last. */
  get stores(): readonly StoreDescriptor[] {
    return [...this.#stores.values()];
  }

  store(storeId: StoreId): StoreDescriptor | undefined {
    return this.#stores.get(storeId);
  }

  memberAddress(replicaId: ReplicaId): string | undefined {
    return this.#members.find((member) => member.replicaId === replicaId)?.address;
  }

  memberNamed(name: string): Member | undefined {
    return this.members.find((member) => member.name === name);
  }

  /**
   * Replaces the store list with Prophet's. An empty list is ignored, because a valid one includes
   * at least the requesting store.
   */
  learn(stores: readonly StoreDescriptor[]): void {
    if (stores.length === 0) return;
    this.#stores = new Map(stores.slice(0, STORES_MAX).map((store) => [store.id, store]));
    this.#observed.clear();
  }

  /**
   * Records the address of a store that contacted this node, until Prophet's list replaces it. This
   * lets a node that restarts during a Prophet outage find its peers (lesson 21).
   */
  observe(storeId: StoreId, address: string): void {
    this.markReached(address);
    if (storeId === NO_ID || address === '' || this.#stores.has(storeId)) return;
    if (this.#observed.size >= STORES_MAX && !this.#observed.has(storeId)) return;
    this.#observed.set(storeId, address);
  }

  /**
   * True from a broken connection until the next message from that address. Callers avoid a lost
   * address, because a deleted pod refuses no connections, so each attempt would time out.
   */
  isLost(address: string | undefined): boolean {
    return address !== undefined && this.#lost.has(address);
  }

  markLost(address: string): void {
    if (this.#lost.size >= STORES_MAX) this.#lost.clear();
    this.#lost.add(address);
  }

  markReached(address: string): void {
    if (this.#lost.size > 0) this.#lost.delete(address);
  }

  /** Like `addressOf`, but throws UNAVAILABLE if the address is unknown. */
  requireAddress(storeId: StoreId): string {
    const address = this.addressOf(storeId);
    if (address !== undefined) return address;
    throw new MatrixError('UNAVAILABLE', `The address of store ${storeId} is unknown`);
  }
}
