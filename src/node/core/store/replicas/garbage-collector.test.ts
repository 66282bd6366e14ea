import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NOOP_OBSERVER } from '../../../../lib/kernel/observer.ts';
import { shardKinds } from '../../../wiring/shard-kinds.ts';
import { emptyMeta } from '../../shard/model/shard-meta.ts';
import { MemoryEngine } from '../../storage/testing/memory-engine.ts';
import { GarbageCollector } from './garbage-collector.ts';
import { ReplicaHost } from './replica-host.ts';

const STEPS = 20;

async function steps(count: number): Promise<void> {
  for (let step = 0; step < count; step += 1) await undefined;
}

test('a removed replica is deleted, no matter how soon after the previous removal', async () => {
  for (let late = 0; late < STEPS; late += 1) {
    const engine = new MemoryEngine();
    const host = new ReplicaHost();
    const deleted: number[] = [];
    const collector: GarbageCollector = new GarbageCollector({
      ...shardKinds(),
      engine,
      submit: (operations) => engine.write(operations),
      host,
      observer: NOOP_OBSERVER,
      quarantine: {
        add: () => assert.fail('No record is corrupt'),
        get: () => undefined,
        release: (shardId) => {
          deleted.push(shardId);
          if (shardId === 1) void steps(late).then(() => collector.collect(emptyMeta(2)));
        },
      },
      failed: (error) => assert.fail(String(error)),
    });
    collector.collect(emptyMeta(1));
    await new Promise((resolve) => setImmediate(resolve));
    await new Promise((resolve) => setImmediate(resolve));
    assert.deepEqual(deleted, [1, 2], `asked ${late} steps later`);
    assert.equal(host.claimOf(2), undefined);
  }
});
