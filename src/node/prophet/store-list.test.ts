import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Setting } from './testing/prophet-world.ts';

test('a store receives the list of stores only while its copy is outdated', async () => {
  const setting = await Setting.running(3);
  let known = {};
  const listed = async ({ isLost = false } = {}) => {
    const { stores, prophetTerm, storesRevision } = await setting.heartbeat(1, known);
    if (!isLost) known = { prophetTerm, storesRevision };
    return stores.map(({ incarnation }) => incarnation);
  };
  assert.deepEqual(await listed(), [1, 1, 1]);
  assert.deepEqual(await listed(), []);

  await setting.register('n2', { incarnation: 2 });
  assert.deepEqual(await listed({ isLost: true }), [1, 2, 1]);
  assert.deepEqual(await listed(), [1, 2, 1]);
  assert.deepEqual(await listed(), []);

  setting.group.term += 1;
  assert.deepEqual(await listed(), [1, 2, 1]);
  const ofOlderRelease = await setting.heartbeat(1, { prophetTerm: 0, storesRevision: 0 });
  assert.equal(ofOlderRelease.stores.length, 3);
});
