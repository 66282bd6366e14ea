import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reportOf, Setting } from './testing/prophet-world.ts';

const ELECTED = { is_leader: 1, 'members up': 2, 'members down': 1 };
const LEADING = { ...ELECTED, shards: 1 };
const READY = { ...LEADING, view_ready: 1 };

/** Only what is not 0, without the prefix that all have. */
function shown({ gauges }: Setting): Readonly<Record<string, number>> {
  const prefix = 'matrixkv_prophet_';
  const entries = [...gauges].filter(([, value]) => value !== 0);
  return Object.fromEntries(entries.map(([name, value]) => [name.replace(prefix, ''), value]));
}

test('Prophet exports store and shard gauges only while it is the leader', async () => {
  const setting = await Setting.running(5);
  await setting.prophet.drain({ storeId: 5, cancel: false }, Number.POSITIVE_INFINITY);
  setting.clock.pass(12_000);
  await setting.heartbeat(1, { reports: [reportOf(setting.onlyShard())] });
  await setting.tick();
  const thin = { ...READY, shards_under_replicated: 1, 'store_liveness draining disconnected': 1 };
  assert.deepEqual(shown(setting), {
    'stores up': 1,
    'stores disconnected': 3,
    'stores draining': 1,
    'store_liveness serving up': 1,
    'store_liveness serving disconnected': 3,
    ...thin,
  });
  setting.clock.pass(10_000);
  await setting.tick();
  const lost = { 'stores disconnected': 1, 'stores down': 3, 'stores draining': 1, brake: 1 };
  assert.deepEqual(shown(setting), {
    ...lost,
    ...READY,
    shards_under_replicated: 1,
    shards_without_leader: 1,
    'store_liveness serving disconnected': 1,
    'store_liveness serving down': 3,
    'store_liveness draining down': 1,
  });
  setting.group.isLeading = false;
  await setting.tick();
  assert.deepEqual(shown(setting), {});
});

test('the gauge and the cluster status show the circuit breaker only while it pauses repairs', async () => {
  const setting = await Setting.running(5);
  const afterPause = async (ms: number): Promise<unknown> => {
    setting.clock.pass(ms);
    for (const id of [3, 4, 5]) await setting.heartbeat(id);
    await setting.tick();
    const { isRepairPaused } = await setting.prophet.cluster({}, Number.POSITIVE_INFINITY);
    return [isRepairPaused, shown(setting)['brake']];
  };
  assert.deepEqual(await afterPause(0), [false, undefined]);
  assert.deepEqual(await afterPause(22_000), [true, 1]);
  assert.deepEqual(await afterPause(30 * 60_000), [false, undefined]);
});

test('a new leader reports neither failures nor health until stores and shards have reported', async () => {
  const setting = await Setting.running(3);
  await setting.tick();
  setting.group.term += 1;
  await setting.tick();
  assert.deepEqual(shown(setting), LEADING);
  await setting.heartbeat(1, { reports: [reportOf(setting.onlyShard())] });
  await setting.heartbeat(2);
  await setting.tick();
  assert.deepEqual(shown(setting), { ...LEADING, 'stores up': 2, 'store_liveness serving up': 2 });
  await setting.heartbeat(3);
  await setting.tick();
  assert.deepEqual(shown(setting), { ...READY, 'stores up': 3, 'store_liveness serving up': 3 });
});

test('a new leader stops waiting for stores and shards that never report', async () => {
  const setting = await Setting.running(3);
  setting.group.term += 1;
  await setting.tick();
  setting.clock.pass(10_000);
  await setting.heartbeat(3);
  await setting.tick();
  assert.deepEqual(shown(setting), {
    ...READY,
    shards_under_replicated: 1,
    shards_without_leader: 1,
    'stores up': 1,
    'store_liveness serving up': 1,
    'stores disconnected': 2,
    'store_liveness serving disconnected': 2,
  });
});

test('the view is not ready while the cluster waits for its first stores', async () => {
  const setting = new Setting({ bootstrapExpect: 3 });
  await setting.tick();
  setting.clock.pass(60_000);
  await setting.tick();
  assert.deepEqual(shown(setting), ELECTED);
});
