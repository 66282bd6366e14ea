import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { ShardWrite } from '../../features/kv/keys/write-requests.ts';
import type { CommandResult } from '../../features/kv/state/results.ts';
import { stampOf } from '../../features/kv/testing/machine-harness.ts';
import { TRANSACT } from '../../features/kv/transactions/transact-operation.ts';
import { TestCluster } from './testing/test-cluster.ts';

const APART = { type: 'keys-apart' } as const;
const DONE = { type: 'done' } as const;

/** A batch reaches a shard, and its retry the target of a merge. The source responds first. */
async function sendAcrossMerge(
  t: TestContext,
  results: Record<'source' | 'target', CommandResult>,
) {
  const cluster = new TestCluster();
  const source = cluster.addShard({ id: 1, end: utf8('m') });
  const target = cluster.addShard({ id: 2, start: utf8('m') });
  const retried = Promise.withResolvers<void>();
  const transact = async ({ shardId }: ShardWrite): Promise<CommandResult> => {
    if (shardId === target.meta.id) {
      retried.resolve();
      await cluster.wait(100);
      return results.target;
    }
    if (!cluster.groups.includes(source)) {
      throw new MatrixError('SHARD_NOT_FOUND', 'Merged', { hint: { shards: [target.meta] } });
    }
    cluster.groups.shift();
    target.meta = { ...target.meta, start: EMPTY, epoch: { generation: 2, confVersion: 1 } };
    await retried.promise;
    return results.source;
  };
  for (const store of cluster.stores.values()) t.mock.method(store, 'transact', transact);
  const writes = ['a', 'z'].map((key) => ({ type: 'delete', key: utf8(key) }) as const);
  const batch = { type: 'batch', session: stampOf(1, 1), writes } as const;
  const { core, priority } = cluster.router();
  const attempts = core.attempts(TRANSACT, { command: batch, priority }, { deadline: 5000 });
  return await cluster.settle(attempts.run());
}

test('a late keys-apart is ignored once the command was sent to a newer generation', async (t) => {
  assert.deepEqual(await sendAcrossMerge(t, { source: APART, target: DONE }), DONE);
});

test('keys-apart from the newest generation is final', async (t) => {
  assert.deepEqual(await sendAcrossMerge(t, { source: APART, target: APART }), APART);
});

test('any other late result of an older generation is final', async (t) => {
  assert.deepEqual(await sendAcrossMerge(t, { source: DONE, target: APART }), DONE);
});
