// Keeps the retries of a write away from a later shard of its keyspace's name. That shard lacks the
// sessions of the dropped one, so it would apply the write again, to another keyspace (ADR 0072).

import { keyspaceOf } from '../../../../lib/api/keyspace/keyspace-name.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { RetryGuard } from '../../../core/routing/call-context.ts';
import type { ShardMeta } from '../../../core/shard/model/shard-meta.ts';

export class ShardPin implements RetryGuard {
  readonly #keyspace: string;
  #shardId: ShardId | undefined;

  constructor(keyspace: string) {
    this.#keyspace = keyspace;
  }

  mayHaveApplied(shard: ShardMeta): void {
    // A stale route can lead to a neighbor, which applies nothing.
    if (keyspaceOf(shard) === this.#keyspace) this.#shardId ??= shard.id;
  }

  check(shard: ShardMeta): void {
    if (this.#shardId === undefined || shard.id <= this.#shardId) return;
    if (keyspaceOf(shard) !== this.#keyspace) return;
    const text = `Keyspace ${this.#keyspace} was deleted and created again during the write`;
    throw new MatrixError('OUTCOME_UNKNOWN', text, { retry: 'no' });
  }
}
