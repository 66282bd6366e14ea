import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startTestServer } from '../../../server/testing/memory-services.ts';

test('events omit the fields that do not apply, and can be selected', async () => {
  const { fetch } = await startTestServer();
  const select = async (query: string) => (await fetch(`/v1/events${query}`)).json();
  const down = {
    id: '4-2',
    time: '1970-01-01T00:00:00.000Z',
    type: 'store-down',
    severity: 'warning',
    message: 'Store 7 (node1) is down',
    reason: 'It has sent no heartbeat for 10 s',
    storeId: 7,
  };
  assert.equal((await select('')).events.length, 2);
  assert.deepEqual(await select('?limit=1'), { events: [down], unreachable: ['node1'] });
  assert.deepEqual((await select('?after=4-1')).events, [down]);
  assert.equal((await select('?after=3-9&limit=1')).events[0].id, '4-1');
  assert.deepEqual((await select('?after=10-0')).events, []);
});

test('the statistics add up what the nodes report of each keyspace', async () => {
  const { fetch } = await startTestServer();
  assert.deepEqual((await (await fetch('/v1/stats')).json()).keyspaces, [
    { name: 'dns', requestsPerSecond: 1.5, threadShare: 0.25, memoryBytes: 160, watches: 1 },
    { name: 'shop', requestsPerSecond: 3, threadShare: 0.5, memoryBytes: 320, watches: 2 },
  ]);
});

test('an invalid limit or event id is rejected with the expected form', async () => {
  const { fetch } = await startTestServer();
  for (const query of ['limit=0', 'limit=1001', 'after=', 'after=7', 'after=1-2-3']) {
    const response = await fetch(`/v1/events?${query}`);
    assert.equal(response.status, 400, query);
    assert.match((await response.json()).error, /expected (1 to 1000|the id of an event)/);
  }
});
