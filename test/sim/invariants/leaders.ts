// Election safety (Raft 5.2): a shard has at most one leader per term. Appends and heartbeats
// identify the leaders, because only leaders send them.

import type { ReplicaId, ShardId, Term } from '../../../src/lib/kernel/ids.ts';
import { violated } from './violation.ts';

export class Leaders {
  readonly #byShard = new Map<ShardId, Map<Term, ReplicaId>>();

  led(shardId: ShardId, term: Term, leader: ReplicaId): void {
    let terms = this.#byShard.get(shardId);
    if (terms === undefined) {
      terms = new Map();
      this.#byShard.set(shardId, terms);
    }
    const known = terms.get(term);
    if (known === undefined) terms.set(term, leader);
    else if (known !== leader) {
      violated(`Replicas ${known} and ${leader} of shard ${shardId} both lead in term ${term}`);
    }
  }
}
