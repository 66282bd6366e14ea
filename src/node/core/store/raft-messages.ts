// Routes Raft messages between local replicas and other stores. An incoming message goes to the
// addressed replica, creates an uninitialised replica if one belongs here, or is dropped. An
// outgoing message carries the sender, the receiver, and the shard's range and epoch, so that a
// store without the shard can decide whether to create a replica.

import { forgetOldest } from '../../../lib/collections/forget-oldest.ts';
import { CorruptionError } from '../../../lib/kernel/corruption.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NO_ID, PROPHET_SHARD, type ReplicaId, type ShardId } from '../../../lib/kernel/ids.ts';
import type { SentMessage } from '../raft/messages.ts';
import { NO_KEYS, type ReplicaDescriptor, replicaById } from '../shard/model/shard-meta.ts';
import type { Replica } from '../shard/replica.ts';
import { minReplicaId } from '../shard/shard-records.ts';
import type { Envelope } from '../transport/transport.ts';
import { requireAboveFence } from './replicas/forgotten-replicas.ts';
import type { Quarantine } from './replicas/quarantine.ts';
import type { ReplicaFactory } from './replicas/replica-factory.ts';
import type { StoreContext } from './store-context.ts';

export interface RaftMessagesOptions
  extends Pick<StoreContext, 'host' | 'engine' | 'clock' | 'observer' | 'storeId'>,
    Pick<StoreContext, 'enqueue' | 'maybeStale'> {
  readonly factory: Pick<ReplicaFactory, 'uninitialised'>;
  readonly quarantine: Quarantine;
  /** Passes an envelope to the transport, which resolves the store's address. */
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

/** Limits for vote requests that arrive before the split that creates their shard. */
const EARLY_VOTES_MAX = 256;
const EARLY_VOTE_LIFE_MS = 60_000;
/** Maximum number of peer replicas whose store and last contact time are tracked (LRU). */
const CONTACTS_MAX = 65_536;
/** Maximum number of uninitialised replicas. Beyond it, the oldest is dropped. */
const UNINITIALISED_MAX = 1024;
/** A replica that made contact within this time is assumed to know its group. */
const KNOWN_MS = 1000;

export class RaftMessages {
  readonly #options: RaftMessagesOptions;
  readonly #earlyVotes = new Map<string, EarlyVote>();
  readonly #contacts = new Map<ReplicaId, Contact>();
  /** In creation order. Replicas that have since been initialised are removed lazily. */
  readonly #uninitialised = new Set<Replica>();

  constructor(options: RaftMessagesOptions) {
    this.#options = options;
  }

  receive(envelope: Envelope): void {
    const replica = this.#replicaFor(envelope);
    if (replica === undefined) return;
    // Prophet's members have their own id space, which overlaps that of other replicas.
    if (envelope.shardId !== PROPHET_SHARD) this.#remember(envelope.from);
    replica.receive(envelope.message);
    this.#options.enqueue(replica);
  }

  /** Drops the message if the receiver is neither a member nor the sender of an earlier message. */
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

  /** Describes a replica that the local Raft configuration does not list yet. */
  #outsider(shardId: ShardId, replicaId: ReplicaId): ReplicaDescriptor | undefined {
    if (shardId === PROPHET_SHARD) return { replicaId, storeId: NO_ID, role: 'voter' };
    return this.#contacts.get(replicaId)?.from;
  }

  /** The receiver knows the group if it made contact recently or has just sent a heartbeat. */
  #isKnownTo(message: SentMessage): boolean {
    if (message.type === 'heartbeat-response') return true;
    const lastContactAt = this.lastContactAt(message.to);
    return lastContactAt !== undefined && this.#options.clock.now() - lastContactAt < KNOWN_MS;
  }

  /** When the last message from this replica arrived, on the node's clock. */
  lastContactAt(replicaId: ReplicaId): number | undefined {
    return this.#contacts.get(replicaId)?.lastContactAt;
  }

  /** Restarts the downtime of these replicas, which sent nothing because their group hibernated. */
  resetContactTime(replicaIds: readonly ReplicaId[]): void {
    for (const replicaId of replicaIds) {
      const contact = this.#contacts.get(replicaId);
      if (contact !== undefined) this.#remember(contact.from);
    }
  }

  /** Delivers the vote requests that arrived before a split created this shard. */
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
    // Only Prophet's membership creates and destroys a replica of its group.
    if (shardId === PROPHET_SHARD) return undefined;
    if (to.replicaId < replica.replicaId || replica.isInstalling) return undefined;
    if (replica.isInitialised) {
      // The group has a newer replica on this store, so the local one missed its own removal.
      maybeStale(shardId);
      return undefined;
    }
    replica.close(new MatrixError('SHARD_NOT_FOUND', 'The replica was replaced by a newer one'));
    host.remove(shardId);
    return this.#createFor(envelope);
  }

  #createFor(envelope: Envelope): Replica | undefined {
    const { host, engine, factory } = this.#options;
    const { shardId, to, shard } = envelope;
    // A Prophet member starts only once it knows that it may vote, never because of a message.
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

  /** Handles a message to a shard whose local replica is quarantined. */
  #identifyQuarantined({ shardId, to, shard, from }: Envelope): void {
    const { quarantine, maybeStale } = this.#options;
    const meta = { id: shardId, ...shard, replicas: [from, to] };
    const isSameReplica = quarantine.identify(shardId, { meta, replicaId: to.replicaId });
    // The group has a newer replica on this store, so the corrupt one is no longer a member.
    if (!isSameReplica) maybeStale(shardId);
  }

  /** The shard's stored vote or tombstone is corrupt, so no local replica may vote. */
  #quarantineCorrupt({ shardId, from, to, shard }: Envelope, error: CorruptionError): void {
    const meta = { id: shardId, ...NO_KEYS, epoch: shard.epoch, replicas: [from, to] };
    this.#options.quarantine.add({ meta, replicaId: to.replicaId, reason: error.message });
  }

  /**
   * Drops the oldest uninitialised replica. Any message can create one, so a peer that invents
   * shard ids could exhaust memory. If the dropped replica is real, the next message recreates it
   * with its vote from disk.
   */
  #forgetUninitialised(): void {
    const { host } = this.#options;
    for (const replica of this.#uninitialised) {
      if (replica.isInstalling) continue;
      this.#uninitialised.delete(replica);
      const isWaiting = host.get(replica.shardId) === replica && !replica.isInitialised;
      if (isWaiting) {
        const text = 'Too many uninitialised replicas on this store';
        replica.close(new MatrixError('SHARD_NOT_FOUND', text));
        host.remove(replica.shardId);
      }
      return;
    }
  }

  /** Keeps each sender's latest vote request for a shard whose parent has not split here yet. */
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
    // Delete first, so that the map stays ordered by last contact.
    this.#contacts.delete(replicaId);
    this.#contacts.set(replicaId, { from, lastContactAt: this.#options.clock.now() });
    forgetOldest(this.#contacts, CONTACTS_MAX);
  }
}
