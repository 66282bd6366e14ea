// Where everybody is. Prophet's members are configured, and follow the membership once that has
// changed; the addresses of stores come with the responses to heartbeats. An address is only an
// attribute: every call checks who really responds there (lesson 12).

import { EMPTY } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { NO_ID, type ReplicaId, type StoreId } from '../../kernel/ids.ts';
import {
  foundersOf,
  type Member,
  type MemberAddress,
  type Membership,
  newerMembership,
  ownsReplica,
  resolveMembers,
} from '../../kernel/membership.ts';
import type { StoreDescriptor } from '../prophet/protocol.ts';

/** As many as Prophet can know. */
const STORES_MAX = 10_000;

export class AddressBook {
  /** From `--initial-prophet`. */
  readonly configured: readonly MemberAddress[];
  #membership: Membership | undefined;
  #members: readonly Member[];
  #stores: ReadonlyMap<StoreId, StoreDescriptor> = new Map();
  /** Stores that spoke to us before Prophet told of them. */
  readonly #heard = new Map<StoreId, string>();

  constructor(configured: readonly MemberAddress[]) {
    this.configured = configured;
    this.#members = foundersOf(configured);
  }

  get members(): readonly Member[] {
    return this.#members;
  }

  /** The newest one that this node has heard of, which may not be on its disk yet. */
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
    const told = this.#stores.get(storeId)?.address;
    return told === undefined || told === '' ? this.#heard.get(storeId) : told;
  }

  /**
   * Where users reach the store: its own port for them takes gRPC, too (ADR 0023), and peers may be
   * cut off from users.
   */
  userAddressOf(storeId: StoreId): string | undefined {
    return this.#stores.get(storeId)?.httpAddress || this.addressOf(storeId);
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
   * The whole list as Prophet knows it. An empty one says nothing: whoever asks is a store itself.
   */
  learn(stores: readonly StoreDescriptor[]): void {
    if (stores.length === 0) return;
    this.#stores = new Map(stores.slice(0, STORES_MAX).map((store) => [store.id, store]));
    this.#heard.clear();
  }

  /**
   * A store spoke to us from this address. Counts only until Prophet says otherwise: so a node that
   * restarts while Prophet is away finds its peers (lesson 21).
   */
  hear(storeId: StoreId, address: string): void {
    if (storeId === NO_ID || address === '' || this.#stores.has(storeId)) return;
    if (this.#heard.size >= STORES_MAX && !this.#heard.has(storeId)) return;
    this.#heard.set(storeId, address);
  }

  /** As `addressOf`, for whoever cannot go on without. */
  requireAddress(storeId: StoreId): string {
    const address = this.addressOf(storeId);
    if (address !== undefined) return address;
    throw new MatrixError('UNAVAILABLE', `Address of store ${storeId} is not known`);
  }
}
