import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Scheduler } from '../../../../test/sim/world/scheduler.ts';
import { SimulatedClock } from '../../../../test/sim/world/simulated-clock.ts';
import { DEFAULT_DISK_THRESHOLDS as thresholds } from '../../../lib/kernel/cluster/disk-level.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { type Ballast, DiskWatch, freeSpaceToOpen } from './disk-watch.ts';

const MIB = 2 ** 20;

/** A disk of 1000 MiB with some other data on it, and perhaps a ballast. */
class Disk {
  otherBytes = 0;
  ballastBytes = 0;
  isBroken = false;
  readonly ballast: Ballast = {
    size: async () => this.ballastBytes,
    grow: async (bytes) => {
      this.ballastBytes += bytes;
    },
    release: async () => {
      this.ballastBytes = 0;
    },
  };

  fill(percent: number): void {
    this.otherBytes = percent * 10 * MIB;
  }

  readonly space = async (): Promise<{ capacityBytes: number; freeBytes: number }> => {
    if (this.isBroken) throw new Error('Input/output error');
    const capacityBytes = 1000 * MIB;
    return { capacityBytes, freeBytes: capacityBytes - this.otherBytes - this.ballastBytes };
  };
}

class Watched {
  readonly disk = new Disk();
  readonly scheduler = new Scheduler();
  readonly levels: string[] = [];
  readonly logged: string[] = [];
  readonly gauges = new Map<string, number>();
  pendingBytes = 0;
  watch: DiskWatch;

  constructor(options: { ballastBytes?: number; hasBallast?: boolean } = {}) {
    const { ballastBytes, hasBallast = true } = options;
    const say = (_fields: unknown, text: string): void => {
      this.logged.push(text);
    };
    this.watch = new DiskWatch({
      clock: new SimulatedClock({ scheduler: this.scheduler }),
      observer: {
        log: { ...NOOP_OBSERVER.log, info: say, warn: say, error: say },
        metrics: { ...NOOP_OBSERVER.metrics, gauge: (name, value) => this.gauges.set(name, value) },
      },
      diskSpace: this.disk.space,
      thresholds,
      ballast: hasBallast ? this.disk.ballast : undefined,
      ballastBytes,
      onLevel: (level) => this.levels.push(level),
      onOutOfSpace: () => {},
      pendingBytes: () => this.pendingBytes,
    });
  }

  async pass(ms: number): Promise<void> {
    await this.scheduler.run({ untilMs: this.scheduler.now() + ms });
  }
}

async function watching(options: { ballastBytes?: number; hasBallast?: boolean } = {}) {
  const world = new Watched(options);
  void world.watch.start();
  await world.pass(10);
  return world;
}

test('each level change is reported once, in both directions', async () => {
  const world = await watching({ hasBallast: false });
  for (const percent of [50, 85, 86, 92, 93, 98, 99, 50]) {
    world.disk.fill(percent);
    await world.pass(1000);
  }
  assert.deepEqual(world.levels, ['crowded', 'full', 'exhausted', 'roomy']);
  assert.deepEqual(world.logged, [
    'Disk usage is high: the store receives no new replicas',
    'Disk is nearly full: delete keys or enlarge the volume',
    'Disk is nearly full: delete keys or enlarge the volume',
    'Disk usage has dropped to a lower level',
  ]);
  assert.equal(world.gauges.get('matrixkv_node_disk_level'), 0);
  assert.equal(world.gauges.get('matrixkv_node_disk_free_bytes'), 500 * MIB);
});

test('a disk that is filling up is checked more often', async () => {
  const world = await watching({ hasBallast: false });
  world.disk.fill(85);
  await world.pass(1000);
  world.disk.fill(92);
  await world.pass(250);
  assert.equal(world.watch.level, 'full');
});

test('the ballast grows to its target size in small steps', async () => {
  const world = await watching();
  assert.equal(world.disk.ballastBytes, 8 * MIB);
  await world.pass(5000);
  assert.equal(world.disk.ballastBytes, 20 * MIB);
  assert.equal(world.gauges.get('matrixkv_node_ballast_bytes'), 20 * MIB);
});

test('the ballast is released before the disk is reported as exhausted', async () => {
  const world = await watching({ ballastBytes: 30 * MIB });
  await world.pass(5000);
  world.disk.fill(95);
  await world.pass(1000);
  assert.equal(world.disk.ballastBytes, 0);
  assert.equal(world.watch.level, 'full');
  assert.match(world.logged.join(), /releasing the ballast file/);
  world.disk.fill(97.5);
  await world.pass(1000);
  assert.equal(world.watch.level, 'exhausted');
  world.disk.fill(94);
  await world.pass(1000);
  assert.deepEqual(world.levels, ['full', 'exhausted', 'full']);
});

test('the ballast grows back only as far as it does not fill the disk again', async () => {
  const world = await watching({ ballastBytes: 30 * MIB });
  await world.pass(5000);
  world.disk.fill(96);
  await world.pass(1000);
  assert.equal(world.disk.ballastBytes, 0);
  // Level by level down: with the ballast, 86 % would be 89, from which it could be full again.
  world.disk.fill(86);
  await world.pass(10_000);
  assert.equal(world.disk.ballastBytes, 16 * MIB);
  assert.equal(world.watch.level, 'crowded');
  world.disk.fill(70);
  await world.pass(10_000);
  assert.equal(world.disk.ballastBytes, 30 * MIB);
});

test('a ballast that is too large or no longer wanted is removed', async () => {
  const world = new Watched({ ballastBytes: 0 });
  world.disk.ballastBytes = 5 * MIB;
  void world.watch.start();
  await world.pass(10);
  assert.equal(world.disk.ballastBytes, 0);
});

test('the last level is kept while the disk cannot be measured', async () => {
  const world = await watching({ hasBallast: false });
  world.disk.fill(92);
  await world.pass(1000);
  world.disk.isBroken = true;
  await world.pass(5000);
  assert.equal(world.watch.level, 'full');
  assert.equal(world.logged.filter((text) => text.includes('Cannot measure')).length, 1);
  world.disk.isBroken = false;
  world.disk.fill(10);
  await world.pass(1000);
  assert.equal(world.watch.level, 'roomy');
});

test('the disk is not checked after close()', async () => {
  const world = await watching();
  world.watch.close();
  world.disk.fill(99);
  await world.pass(5000);
  assert.deepEqual(world.levels, []);
  assert.equal(world.disk.ballastBytes, 8 * MIB);
});

test('the ballast is released if the database has no other space to open', async () => {
  const { disk } = new Watched();
  const opening = {
    diskSpace: disk.space,
    thresholds,
    observer: NOOP_OBSERVER,
    ballast: disk.ballast,
  };
  disk.ballastBytes = 20 * MIB;
  disk.fill(94);
  await freeSpaceToOpen(opening);
  assert.equal(disk.ballastBytes, 20 * MIB);
  disk.fill(95);
  await freeSpaceToOpen(opening);
  assert.equal(disk.ballastBytes, 0);
});

test('admitted data reserves space until a measurement, which comes early', async () => {
  const world = await watching({ hasBallast: false });
  const { account } = world.watch;
  account.charge(310 * MIB);
  assert.deepEqual([account.check('write'), account.check('replication')], ['reserved', 'free']);
  world.pendingBytes = 310 * MIB;
  await world.pass(20);
  assert.equal(account.check('write'), 'reserved');
  world.pendingBytes = 0;
  world.disk.fill(31);
  await world.pass(20);
  assert.equal(account.check('write'), 'free');
});
