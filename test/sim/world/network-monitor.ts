// Infers from network traffic which machine leads each group, sends a snapshot or has just split a
// shard, so that faults can target it. The monitor is passive and does not affect the run.

import { PROPHET_SHARD, type ShardId, type Term } from '../../../src/lib/kernel/ids.ts';
import type { Random } from '../../../src/lib/kernel/random.ts';
import type { Envelope } from '../../../src/node/core/transport/transport.ts';
import type { Role, Sight } from '../faults/faults.ts';

interface Leader {
  readonly machine: string;
  readonly term: Term;
  /** The number of entries sent, including retransmissions. Measures how busy the shard is. */
  entries: number;
  /** The newest read round that it asked its followers to confirm. */
  readSequence: number;
  /** The machine that most recently responded to this leader. */
  follower: string | undefined;
}

export class Lookout {
  readonly #random: Random;
  readonly #leaders = new Map<ShardId, Leader>();
  readonly #known = new Set<ShardId>();
  readonly #waiting = new Map<Sight, ((machine: string) => void)[]>();
  readonly #preVotes = new Map<string, number>();
  #wakefulMessages = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** The number of messages that a hibernating data shard would not have sent. */
  get wakefulMessages(): number {
    return this.#wakefulMessages;
  }

  /** The number of pre-vote requests that this machine has sent. */
  preVotesOf(machine: string): number {
    return this.#preVotes.get(machine) ?? 0;
  }

  /** The machine that currently has this role, judging by its messages. */
  find(role: Role): string | undefined {
    if (role === 'prophet-leader') return this.leaderOf(PROPHET_SHARD);
    const leaders = [...this.#leaders].filter(([id]) => id !== PROPHET_SHARD);
    if (leaders.length === 0) return undefined;
    if (role === 'shard-leader') return leaders[this.#random.below(leaders.length)]?.[1].machine;
    const [, busiest] = leaders.reduce((a, b) => (b[1].entries > a[1].entries ? b : a));
    return role === 'follower' ? busiest.follower : busiest.machine;
  }

  leaderOf(shardId: ShardId): string | undefined {
    return this.#leaders.get(shardId)?.machine;
  }

  /** Calls `tell` once, with the next machine that fires this trigger. */
  onNext(sight: Sight, tell: (machine: string) => void): void {
    const others = this.#waiting.get(sight) ?? [];
    this.#waiting.set(sight, [...others, tell]);
  }

  hearStoreRound(from: string): void {
    this.#saw('reader', from);
  }

  hearSnapshot(from: string, to: string): void {
    this.#saw('snapshot-sender', from);
    this.#saw('snapshot-receiver', to);
  }

  hear(from: string, { shardId, message }: Envelope): void {
    if (!this.#known.has(shardId)) {
      this.#known.add(shardId);
      this.#saw('splitter', from);
    }
    const isIdle =
      message.type === 'heartbeat' ? message.maySleep : message.type === 'heartbeat-response';
    if (shardId !== PROPHET_SHARD && isIdle !== true) this.#wakefulMessages += 1;
    if (message.type === 'pre-vote') this.#preVotes.set(from, this.preVotesOf(from) + 1);
    let leader = this.#leaders.get(shardId);
    if (message.type === 'append-response' && leader?.term === message.term) leader.follower = from;
    if (message.type !== 'append' && message.type !== 'heartbeat') return;
    if (leader !== undefined && leader.term > message.term) return;
    if (leader?.term !== message.term) {
      const { term } = message;
      leader = { machine: from, term, entries: 0, readSequence: 0, follower: undefined };
      this.#leaders.set(shardId, leader);
    }
    if (message.type === 'append') leader.entries += message.entries.length;
    else if (message.readSequence > leader.readSequence) {
      leader.readSequence = message.readSequence;
      this.#saw('reader', from);
    }
  }

  #saw(sight: Sight, machine: string): void {
    const waiting = this.#waiting.get(sight);
    if (waiting === undefined) return;
    this.#waiting.delete(sight);
    for (const tell of waiting) tell(machine);
  }
}
