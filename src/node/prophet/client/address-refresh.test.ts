import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { descriptorOf, TestCluster } from '../../core/routing/testing/test-cluster.ts';
import type { StoreStatus } from '../protocol.ts';
import { AddressBook } from './address-book.ts';
import { AddressRefresh } from './address-refresh.ts';

function statusOf(id: number, changes: Partial<StoreStatus> = {}): StoreStatus {
  const counts = {
    shards: 0,
    leaders: 0,
    sizeBytes: 0,
    lastHeartbeatMs: 0,
    capacityBytes: 0,
    freeBytes: 0,
    damagedReplicas: 0,
    incarnation: 1,
  };
  const words = { state: 'up', blockedBy: '', diskLevel: 'roomy' } as const;
  return { ...descriptorOf(id), ...counts, ...words, ...changes };
}

test('a node without a store learns the store addresses, and keeps them while Prophet is down', async () => {
  const cluster = new TestCluster([]);
  const addressBook = new AddressBook([]);
  let stores: readonly StoreStatus[] | undefined = [statusOf(1), statusOf(2)];
  const learned: number[][] = [];
  let asked = 0;
  const refresh = new AddressRefresh({
    clock: cluster.clock,
    observer: NOOP_OBSERVER,
    addressBook,
    transport: { learn: (known) => learned.push(known.map(({ id }) => id)) },
    prophet: {
      stores: async () => {
        asked += 1;
        if (stores === undefined) throw new MatrixError('UNAVAILABLE', 'Prophet is away');
        return { stores };
      },
    },
  });
  refresh.start();
  refresh.start();
  await cluster.pass(1);
  assert.equal(asked, 1);
  assert.deepEqual(learned, [[1, 2]]);
  assert.equal(addressBook.addressOf(2), descriptorOf(2).address);

  stores = undefined;
  await cluster.pass(5000);
  assert.ok(asked > 1);
  assert.equal(addressBook.addressOf(2), descriptorOf(2).address);

  stores = [statusOf(1), statusOf(2, { state: 'removed' }), statusOf(3)];
  await cluster.pass(5000);
  assert.equal(addressBook.addressOf(2), undefined);
  assert.equal(addressBook.addressOf(3), descriptorOf(3).address);

  refresh.close();
  const before = asked;
  await cluster.pass(10_000);
  assert.equal(asked, before);
});
