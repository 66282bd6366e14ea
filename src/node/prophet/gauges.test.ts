import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reportOf, Setting } from './testing/prophet-world.ts';

/** Only what is not 0, without the prefix that all have. */
function shown({ gauges }: Setting): Readonly<Record<string, number>> {
  const prefix = 'matrixkv_prophet_';
  const entries = [...gauges].filter(([, value]) => value !== 0);
  return Object.fromEntries(entries.map(([name, value]) => [name.replace(prefix, ''), value]));
}

test('the leader of Prophet shows how stores and shards are, and nothing once it leads no more', async () => {
  const setting = await Setting.running(5);
  await setting.prophet.drain({ storeId: 5, cancel: false }, Number.POSITIVE_INFINITY);
  setting.clock.pass(12_000);
  await setting.heartbeat(1, { reports: [reportOf(setting.onlyShard())] });
  await setting.tick();
  const thin = { shards: 1, shards_under_replicated: 1 };
  assert.deepEqual(shown(setting), {
    ...{ 'stores up': 1, 'stores disconnected': 3, 'stores draining': 1 },
    ...thin,
  });
  setting.clock.pass(10_000);
  await setting.tick();
  const lost = { 'stores disconnected': 1, 'stores down': 3, 'stores draining': 1, brake: 1 };
  assert.deepEqual(shown(setting), { ...lost, ...thin, shards_without_leader: 1 });
  setting.group.isLeading = false;
  await setting.tick();
  assert.deepEqual(shown(setting), {});
});
