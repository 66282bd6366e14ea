import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Setting } from './testing/prophet-world.ts';

async function started(t: TestContext) {
  const setting = await Setting.running(3);
  const { prophet, clock } = setting;
  prophet.start();
  t.after(() => prophet.stop());
  /** Only store 2 sends heartbeats. */
  const runRounds = async (count: number) => {
    for (let round = 0; round < count; round += 1) {
      clock.pass(500);
      await setting.heartbeat(2);
    }
  };
  const states = async () =>
    (await prophet.stores({}, Number.POSITIVE_INFINITY)).stores.map(({ state }) => state);
  return { setting, clock, runRounds, states };
}

test("the leader's own stall does not count as silence of the stores", async (t) => {
  const { clock, runRounds, states } = await started(t);
  clock.pass(60_000);
  assert.deepEqual(await states(), ['up', 'up', 'up']);
  await runRounds(21);
  assert.deepEqual(await states(), ['disconnected', 'up', 'disconnected']);
});

test('a heartbeat that precedes the late timer does not excuse later silence', async (t) => {
  const { setting, clock, runRounds, states } = await started(t);
  clock.stall(60_000);
  await setting.heartbeat(1);
  await runRounds(21);
  assert.deepEqual(await states(), ['disconnected', 'up', 'disconnected']);
});

test("a copy of a running store's disk is still rejected after a stall", async (t) => {
  const { setting, clock } = await started(t);
  clock.stall(60_000);
  const copy = setting.register('n1', { incarnation: 2, address: 'elsewhere:1' });
  await assert.rejects(copy, /Store 1 is running at n1:1/);
});
