// Raft messages between the replicas here and those on other stores. One that comes in goes to the
// replica that it names; to a new, still uninitialised one if it names one that belongs here; or
// nowhere, with a reason. One that goes out says from which replica to which, and what the sender
// knows of the shard, so that a receiver that does not know it can judge.

import { forgetOldest } from '../../collections/forget-oldest.ts';
import { CorruptionError } from '../../kernel/corruption.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { NO_ID, PROPHET_SHARD, type ReplicaId, type ShardId } from '../../kernel/ids.ts';
import type { SentMessage } from '../raft/messages.ts';
import { type ReplicaDescriptor, replicaById } from '../shard/model/shard-meta.ts';
import type { Replica } from '../shard/replica.ts';
import { minReplicaId } from '../shard/shard-records.ts';
import type { Envelope } from '../transport/transport.ts';
import { requireAboveFence } from './replicas/forgotten-replicas.ts';
import { NO_KEYS, type Quarantine } from './replicas/quarantine.ts';
import type { ReplicaFactory } from './replicas/replica-factory.ts';
import type { StoreContext } from './store-context.ts';

export interface RaftMessagesOptions
  extends Pick<StoreContext, 'host' | 'engine' | 'clock' | 'observer' | 'storeId'>,
    Pick<StoreContext, 'enqueue' | 'maybeStale'> {
  readonly factory: Pick<ReplicaFactory, 'uninitialised'>;
  readonly quarantine: Quarantine;
  /** Hands an envelope to the transport, which finds the address of the store. */
  readonly transmit: (envelope: Envelope) => void;
}

interface EarlyVote {
  readonly envelope: Envelope;
  readonly receivedAt: number;
}

interface Contact {
  readonly from: ReplicaDescriptor;
  readonly lastContactAt: number;
}

/** Vote requests that came before the split that creates their shard. */
const EARLY_VOTES_MAX = 256;
const EARLY_VOTE_LIFE_MS = 60_000;
/** Peers of all replicas here that are remembered, those heard of last: how to answer, and when. */
const CONTACTS_MAX = 65_536;
/**
 * Cores that know their id only, and wait to hear more; beyond, the oldest of them is forgotten.
 */
const UNINITIALISED_MAX = 1024;
/** A replica that was heard of within this time knows its group. */
const KNOWN_MS = 1000;

export class RaftMessages {
  readonly #options: RaftMessagesOptions;
  readonly #earlyVotes = new Map<string, EarlyVote>();
  readonly #contacts = new Map<ReplicaId, Contact>();
  /** In the order in which messages made them; those that came to more are sorted out late. */
  readonly #uninitialised = new Set<Replica>();

  constructor(options: RaftMessagesOptions) {
    this.#options = options;
  }

  receive(envelope: Envelope): void {
    const replica = this.#replicaFor(envelope);
    if (replica === undefined) return;
    // Members of Prophet have numbers of their own, which replicas of other shards may have, too.
    if (envelope.shardId !== PROPHET_SHARD) this.#remember(envelope.from);
    replica.receive(envelope.message);
    this.#options.enqueue(replica);
  }

  /** A message to somebody whom neither the members nor an earlier message name is dropped. */
  send(shardId: ShardId, message: SentMessage): void {
    const { host, storeId, transmit } = this.#options;
    const replica = host.get(shardId);
    if (replica === undefined) return;
    const { meta, replicaId } = replica;
    const to = replicaById(meta, message.to) ?? this.#outsider(shardId, message.to);
    if (to === undefined) return;
    const from = replicaById(meta, replicaId) ?? {
      replicaId,
      storeId: shardId === PROPHET_SHARD ? NO_ID : storeId(),
      role: 'learner',
    };
    const shard = { start: meta.start, end: meta.end, epoch: meta.epoch };
    const isKnown = this.#isKnownTo(message);
    transmit({ shardId, toStoreId: to.storeId, from, to, shard, message, isKnown });
  }

  /** A replica that the sender's Raft configuration does not list yet. */
  #outsider(shardId: ShardId, replicaId: ReplicaId): ReplicaDescriptor | undefined {
    if (shardId === PROPHET_SHARD) return { replicaId, storeId: NO_ID, role: 'voter' };
    return this.#contacts.get(replicaId)?.from;
  }

  /** Who answered a moment ago knows the group, and whoever sent a heartbeat does. */
  #isKnownTo(message: SentMessage): boolean {
    if (message.type === 'heartbeat-response') return true;
    const lastContactAt = this.lastContactAt(message.to);
    return lastContactAt !== undefined && this.#options.clock.now() - lastContactAt < KNOWN_MS;
  }

  /** When this replica was last heard of, on the node's clock. */
  lastContactAt(replicaId: ReplicaId): number | undefined {
    return this.#contacts.get(replicaId)?.lastContactAt;
  }

  /** These said nothing because their group hibernated: their silence counts from now on. */
  resetContactTime(replicaIds: readonly ReplicaId[]): void {
    for (const replicaId of replicaIds) {
      const contact = this.#contacts.get(replicaId);
      if (contact !== undefined) this.#remember(contact.from);
    }
  }

  /** A split has created this shard: votes that were asked of it before are answered now. */
  replayVotes(shardId: ShardId): void {
    this.#forgetOldVotes();
    for (const [key, { envelope }] of this.#earlyVotes) {
      if (envelope.shardId !== shardId) continue;
      this.#earlyVotes.delete(key);
      this.receive(envelope);
    }
  }

  #replicaFor(envelope: Envelope): Replica | undefined {
    const { host, maybeStale } = this.#options;
    const { shardId, to } = envelope;
    const replica = host.get(shardId);
    if (replica === undefined) return this.#createFor(envelope);
    if (to.replicaId === replica.replicaId) return replica;
    // Only the membership starts and ends a replica of Prophet's group.
    if (shardId === PROPHET_SHARD) return undefined;
    if (to.replicaId < replica.replicaId || replica.isInstalling) return undefined;
    if (replica.isInitialised) {
      // The group counts a newer replica on this store: ours was removed while it slept.
      maybeStale(shardId);
      return undefined;
    }
    replica.close(new MatrixError('SHARD_NOT_FOUND', 'A newer replica takes its place'));
    host.remove(shardId);
    return this.#createFor(envelope);
  }

  #createFor(envelope: Envelope): Replica | undefined {
    const { host, engine, factory } = this.#options;
    const { shardId, to, shard } = envelope;
    // A member of Prophet starts when it knows that it may vote, never because of a message.
    if (shardId === PROPHET_SHARD || envelope.isKnown === true) return undefined;
    if (host.claimOf(shardId) === 'quarantine') this.#identifyQuarantined(envelope);
    const conflict = host.conflict(shardId, shard);
    if (conflict !== undefined) {
      this.#keepVote(envelope);
      this.#options.observer.metrics.count('matrixkv_store_messages_refused_total');
      return undefined;
    }
    try {
      if (to.replicaId < minReplicaId(engine, shardId)) return undefined;
      requireAboveFence(engine, to.replicaId);
      const replica = factory.uninitialised(shardId, to.replicaId);
      host.add(replica);
      this.#uninitialised.add(replica);
      if (this.#uninitialised.size > UNINITIALISED_MAX) this.#forgetUninitialised();
      return replica;
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      this.#quarantineCorrupt(envelope, error);
      return undefined;
    }
  }

  /** The group addresses a replica that is out of service here. */
  #identifyQuarantined({ shardId, to, shard, from }: Envelope): void {
    const { quarantine, maybeStale } = this.#options;
    const meta = { id: shardId, ...shard, replicas: [from, to] };
    const isSameReplica = quarantine.identify(shardId, { meta, replicaId: to.replicaId });
    // The group counts a newer replica on this store: the damaged one is a member no more.
    if (!isSameReplica) maybeStale(shardId);
  }

  /** What the disk remembers of this shard, a vote or a tombstone, is damaged: nobody may vote. */
  #quarantineCorrupt({ shardId, from, to, shard }: Envelope, error: CorruptionError): void {
    const meta = { id: shardId, ...NO_KEYS, epoch: shard.epoch, replicas: [from, to] };
    this.#options.quarantine.add({ meta, replicaId: to.replicaId, reason: error.message });
  }

  /**
   * Whatever a message names becomes a core, so that a peer that makes shards up would fill the
   * memory. A forgotten one that is meant in earnest is made anew by the next message, with the
   * vote on disk.
   */
  #forgetUninitialised(): void {
    const { host } = this.#options;
    for (const replica of this.#uninitialised) {
      if (replica.isInstalling) continue;
      this.#uninitialised.delete(replica);
      const isWaiting = host.get(replica.shardId) === replica && !replica.isInitialised;
      if (isWaiting) {
        const text = 'Too many replicas wait to hear of their group';
        replica.close(new MatrixError('SHARD_NOT_FOUND', text));
        host.remove(replica.shardId);
      }
      return;
    }
  }

  /** The un-split parent is still here: only a vote is worth keeping, the last of each sender. */
  #keepVote(envelope: Envelope): void {
    const { type } = envelope.message;
    if (type !== 'vote' && type !== 'pre-vote') return;
    this.#forgetOldVotes();
    const key = `${envelope.shardId}/${envelope.from.replicaId}`;
    if (!this.#earlyVotes.has(key) && this.#earlyVotes.size >= EARLY_VOTES_MAX) return;
    this.#earlyVotes.set(key, { envelope, receivedAt: this.#options.clock.now() });
  }

  #forgetOldVotes(): void {
    const now = this.#options.clock.now();
    for (const [key, vote] of this.#earlyVotes) {
      if (now - vote.receivedAt > EARLY_VOTE_LIFE_MS) this.#earlyVotes.delete(key);
    }
  }

  #remember(from: ReplicaDescriptor): void {
    const { replicaId } = from;
    // Taken out first, so that the map stays in the order in which peers were heard of.
    this.#contacts.delete(replicaId);
    this.#contacts.set(replicaId, { from, lastContactAt: this.#options.clock.now() });
    forgetOldest(this.#contacts, CONTACTS_MAX);
  }
}
