// Confirms the linearizable reads of all shards with one call to each of a few peer stores
// (ADR 0064). It is ReadIndex without Raft messages, so it takes no turn and wakes no shard:
//
// 1. The leader records its commit index, after the reads have arrived.
// 2. A quorum of voters confirms that it is still in the leader's term. A voter raises its term
//    before it votes, so no newer leader had been elected when the reads arrived.
// 3. The reads proceed once that index is applied.
//
// In any other case the reads go to the shard's own Raft round, which also detects a newer leader.

import { must } from '../../../../lib/kernel/assert.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { LogIndex, StoreId, Term } from '../../../../lib/kernel/ids.ts';
import { InFlightSet } from '../../../../lib/kernel/in-flight.ts';
import type { ReplicaDescriptor, ShardMeta } from '../../shard/model/shard-meta.ts';
import type { Reader } from '../../shard/pending-reads.ts';
import type { Replica } from '../../shard/replica.ts';
import type { StoreContext } from '../store-context.ts';
import type { TermPeers } from './confirm-terms.ts';
import { PeerLatencies } from './peer-latencies.ts';

export interface StoreRoundsOptions extends Pick<StoreContext, 'clock' | 'enqueue' | 'failed'> {
  readonly peers: TermPeers | undefined;
  readonly limits: { readonly readsMax: number };
}

/** One shard's part of a round. */
interface Group {
  readonly replica: Replica;
  readonly term: Term;
  readonly meta: ShardMeta;
  readonly index: LogIndex;
  readonly readers: readonly Reader[];
  /** The other voters that have not been asked, the fastest first. */
  readonly unasked: ReplicaDescriptor[];
  /** The confirmations that the leader still needs for a majority. */
  missing: number;
  /** The voters that were asked, and have neither responded nor become late. */
  expected: number;
}

/** One call to a peer store. */
interface Question {
  readonly storeId: StoreId;
  readonly sentAt: number;
  readonly groups: Group[];
  readonly replicaIds: number[];
  isLate: boolean;
}

const CALL_TIMEOUT_MS = 1000;
/** At this interval a round asks all voters, to measure which are the fastest. */
const PROBE_MS = 500;

export class StoreRounds {
  readonly #options: StoreRoundsOptions;
  readonly #latencies = new PeerLatencies();
  /** The readers for the next round. A reader must not join a round that began before it came. */
  #queued = new Map<Replica, Reader[]>();
  readonly #groups = new InFlightSet<Group>();
  readonly #questions = new InFlightSet<Question>();
  #readers = 0;
  #probedAt = Number.NEGATIVE_INFINITY;

  constructor(options: StoreRoundsOptions) {
    this.#options = options;
  }

  /** Releases the reader once all entries committed so far are applied to the leader. */
  read(leader: Replica, reader: Reader): void {
    const { clock, peers, limits } = this.#options;
    if (peers === undefined || this.#readers >= limits.readsMax) {
      this.#useRaft(leader, [reader]);
      return;
    }
    this.#readers += 1;
    if (this.#queued.size === 0) clock.soon(() => this.#begin());
    const readers = this.#queued.get(leader);
    if (readers === undefined) this.#queued.set(leader, [reader]);
    else readers.push(reader);
  }

  tick(): void {
    const now = this.#options.clock.now();
    // Hand groups with an expired reader to their replica, which times that reader out.
    for (const group of this.#groups.values()) {
      if (group.readers.some(({ deadline }) => deadline <= now)) this.#end(group);
    }
    for (const question of this.#questions.values()) {
      if (!this.#latencies.isLate(question.storeId, now - question.sentAt)) continue;
      this.#latencies.missed(question.storeId);
      this.#count(question, []);
      question.isLate = true;
    }
  }

  /** Hands all readers to their replicas, which are about to reject them. */
  stop(): void {
    for (const group of this.#groups.values()) this.#end(group);
  }

  #begin(): void {
    const queued = this.#queued;
    this.#queued = new Map();
    const groups = Array.from(queued, ([replica, readers]) => this.#groupOf(replica, readers));
    const now = this.#options.clock.now();
    const isProbe = now - this.#probedAt >= PROBE_MS;
    if (isProbe) this.#probedAt = now;
    for (const group of groups) this.#groups.add(group);
    this.#advance(groups, isProbe);
  }

  #groupOf(replica: Replica, readers: readonly Reader[]): Group {
    const { term, meta, replicaId, readableCommit: index } = replica;
    // A leader without a read index gets a group that cannot succeed, and falls back to Raft.
    if (index === undefined)
      return { replica, term, meta, readers, index: 0, unasked: [], missing: 1, expected: 0 };
    const unasked = meta.replicas.filter(
      (one) => one.role === 'voter' && one.replicaId !== replicaId,
    );
    unasked.sort((a, b) => this.#latencies.rankOf(a.storeId) - this.#latencies.rankOf(b.storeId));
    const missing = Math.ceil(unasked.length / 2);
    return { replica, term, meta, readers, index, unasked, missing, expected: 0 };
  }

  /** Ends each group that has its quorum or cannot get it, and asks further voters for the rest. */
  #advance(groups: readonly Group[], asksAll = false): void {
    const sentAt = this.#options.clock.now();
    const questions = new Map<StoreId, Question>();
    for (const group of groups) {
      if (!this.#groups.has(group)) continue;
      const { unasked, missing, expected } = group;
      if (missing === 0 || expected + unasked.length < missing) {
        this.#end(group);
        continue;
      }
      const count = asksAll ? unasked.length : missing - expected;
      for (const { storeId, replicaId } of unasked.splice(0, count)) {
        const question = questions.get(storeId) ?? {
          storeId,
          sentAt,
          groups: [],
          replicaIds: [],
          isLate: false,
        };
        questions.set(storeId, question);
        question.groups.push(group);
        question.replicaIds.push(replicaId);
        group.expected += 1;
      }
    }
    for (const question of questions.values()) this.#ask(question).catch(this.#options.failed);
  }

  async #ask(question: Question): Promise<void> {
    const { clock, peers } = this.#options;
    const { storeId, sentAt, groups, replicaIds } = question;
    const shardIds = groups.map(({ meta }) => meta.id);
    const query = { shardIds, replicaIds, terms: groups.map(({ term }) => term) };
    let confirmed: readonly boolean[] = [];
    this.#questions.add(question);
    try {
      confirmed = await must(peers, 'A round needs peers').confirm(
        storeId,
        query,
        sentAt + CALL_TIMEOUT_MS,
      );
      this.#latencies.responded(storeId, clock.now() - sentAt);
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      this.#latencies.missed(storeId);
    }
    this.#count(question, confirmed);
  }

  /** Called when a question becomes late, and when its call ends. A late response counts too. */
  #count(question: Question, confirmed: readonly boolean[]): void {
    this.#questions.delete(question);
    for (const [row, group] of question.groups.entries()) {
      if (!question.isLate) group.expected -= 1;
      if (confirmed[row] === true) group.missing -= 1;
    }
    this.#advance(question.groups);
  }

  #end(group: Group): void {
    const { replica, term, meta, index, readers, missing } = group;
    this.#groups.delete(group);
    this.#readers -= readers.length;
    const isUnchanged = replica.isActive && replica.term === term && replica.meta === meta;
    if (missing > 0 || !isUnchanged || !replica.isLeader) this.#useRaft(replica, readers);
    else if (!replica.readAt(index, readers)) this.#options.enqueue(replica);
  }

  #useRaft(replica: Replica, readers: readonly Reader[]): void {
    for (const reader of readers) replica.read(reader);
    this.#options.enqueue(replica);
  }
}
