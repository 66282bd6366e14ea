// A replica's term and commit index never decrease, and it votes once per term (Raft 5.1, 5.2).
// Each disk write is compared with the previous state.

import type { HardState } from '../../../src/node/core/raft/messages.ts';
import type { WriteSeen } from './stored-machine.ts';
import { violated } from './violation.ts';

export function checkHardStates({ machine, before }: WriteSeen): void {
  for (const [shardId, { hardState: old }] of before) {
    const now = machine.shards.get(shardId)?.hardState;
    if (old === undefined || now === undefined || old === now) continue;
    const where = `Shard ${shardId} on ${machine.name}: ${describe(old)} became ${describe(now)}`;
    if (now.term < old.term) violated(`A term went back. ${where}`);
    if (now.commit < old.commit) violated(`A commit index went back. ${where}`);
    if (now.term === old.term && old.vote !== 0 && now.vote !== old.vote) {
      violated(`A vote was changed within its term. ${where}`);
    }
  }
}

function describe({ term, vote, commit }: HardState): string {
  return `term ${term}, vote ${vote}, commit ${commit}`;
}
