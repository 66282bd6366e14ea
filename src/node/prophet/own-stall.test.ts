import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Setting, settled } from './testing/prophet-world.ts';

test("the leader's own stall does not count as silence of the stores", async (t) => {
  const setting = await Setting.running(3);
  const { prophet, clock } = setting;
  prophet.start();
  t.after(() => prophet.stop());
  const pass = async (ms: number) => {
    clock.pass(ms);
    await settled();
  };
  const livenesses = async () =>
    (await prophet.stores({}, Number.POSITIVE_INFINITY)).stores.map(({ state }) => state);

  await pass(60_000);
  assert.deepEqual(await livenesses(), ['up', 'up', 'up']);
  await setting.heartbeat(1);
  for (let round = 0; round < 21; round += 1) {
    await pass(500);
    await setting.heartbeat(2);
  }
  assert.deepEqual(await livenesses(), ['disconnected', 'up', 'disconnected']);
});
