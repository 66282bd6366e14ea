import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryEngine } from '../../core/storage/testing/memory-engine.ts';
import { checkProphetMembers, putRecovery, readRecovery } from './recovery-record.ts';

test('a recovery record round-trips, and determines the Prophet members', async () => {
  const engine = new MemoryEngine();
  assert.equal(readRecovery(engine), undefined);
  const record = {
    decision: {
      clusterId: 'one-recovered-1',
      nextId: 10_000,
      lostStoreIds: [2, 3],
      goneShardIds: [7],
      prophetMembers: [{ name: 'node0', nonce: Uint8Array.of(1, 2) }],
      storesLeft: [{ id: 1, name: 'node0', nonce: Uint8Array.of(1, 2) }],
    },
    before: 'one',
    summary: 'Shard 5 goes on from node0',
  };
  await engine.write([putRecovery(record)]);
  assert.deepEqual(readRecovery(engine), record);
  checkProphetMembers(engine, { name: 'node0', prophetMembers: [{ name: 'node0' }] });
  for (const names of [['node1'], ['node0', 'node1'], []]) {
    const configured = names.map((name) => ({ name }));
    const check = (name: string, isJoining: boolean) =>
      checkProphetMembers(engine, { name, isJoining, prophetMembers: configured });
    assert.throws(() => check('node9', false), { code: 'INVALID_ARGUMENT' });
    assert.throws(() => check('node0', true), { code: 'INVALID_ARGUMENT' });
    check('node9', true);
  }
});
