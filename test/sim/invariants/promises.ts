// A replica sends a vote or acknowledges entries only after they are durable (Raft figure 2), so
// that a crash just after the message cannot undo them.

import type { Message } from '../../../src/node/core/raft/messages.ts';
import type { StoredShard } from './stored-machine.ts';
import { violated } from './violation.ts';

/** `stored` is the state of the shard on the sender's disk. */
export function checkPromise(
  message: Message,
  { where, stored }: { readonly where: string; readonly stored: StoredShard | undefined },
): void {
  const { term, vote } = stored?.hardState ?? { term: 0, vote: 0 };
  // With a newer term on disk, the replica can no longer contradict itself in the older one.
  if (term > message.term) return;
  if (message.type === 'vote-response' && message.granted) {
    if (term === message.term && vote === message.to) return;
    const words = `Replica ${message.from} gives ${message.to} its vote in term ${message.term}`;
    violated(`${words}, but the disk has term ${term}, vote ${vote}. ${where}`);
  }
  if (message.type === 'append-response' && message.hint === undefined && message.index > 0) {
    const applied = stored?.applyState?.applied.index ?? 0;
    if (message.index <= applied || stored?.log.has(message.index) === true) return;
    const words = `Replica ${message.from} says in term ${message.term} that it has entry`;
    violated(`${words} ${message.index}, which is not on the disk. ${where}`);
  }
}
