// A replica whose disk was wiped has lost its votes and entries, so it must not count in any quorum
// under its old id (ADR 0008).

import type { ReplicaId, ShardId } from '../../../src/lib/kernel/ids.ts';
import type { Message } from '../../../src/node/core/raft/messages.ts';
import type { StoredMachine } from './stored-machine.ts';
import { violated } from './violation.ts';

export class ForgottenVotes {
  readonly #byMachine = new Map<string, Map<ShardId, ReplicaId>>();

  /** Takes the contents of the disk before the wipe. */
  wiped({ name, shards }: StoredMachine): void {
    const forgotten = this.#byMachine.get(name) ?? new Map<ShardId, ReplicaId>();
    for (const [shardId, { meta }] of shards) {
      if (meta !== undefined) forgotten.set(shardId, meta.replicaId);
    }
    this.#byMachine.set(name, forgotten);
  }

  /** The replicas on the returning disk are valid again. Those on the removed disk are lost. */
  exchanged({ out, back }: { readonly out: StoredMachine; readonly back: StoredMachine }): void {
    this.restored(back);
    this.wiped(out);
  }

  restored({ name, shards }: StoredMachine): void {
    const forgotten = this.#byMachine.get(name);
    for (const [shardId, { meta }] of shards) {
      if (meta !== undefined && forgotten?.get(shardId) === meta.replicaId) {
        forgotten.delete(shardId);
      }
    }
  }

  sent(name: string, { shardId, message }: { shardId: ShardId; message: Message }): void {
    if (this.#byMachine.get(name)?.get(shardId) !== message.from) return;
    const isVote = message.type === 'vote-response' && message.granted;
    const isAcceptance = message.type === 'append-response' && message.hint === undefined;
    if (!isVote && !isAcceptance) return;
    const what = isVote ? 'votes' : 'accepts entries';
    violated(`Replica ${message.from} of shard ${shardId} ${what} after ${name} lost its disk`);
  }
}
