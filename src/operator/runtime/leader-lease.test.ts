import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeApiServer } from '../../../test/deploy/operator/fake-api-server.ts';
import { HandClock } from '../../../test/deploy/operator/hand-clock.ts';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import { SeededRandom } from '../../lib/kernel/random.ts';
import { type ApiServer, connectApiServer } from '../kube/api-server.ts';
import { KINDS, type ObjectKey } from '../kube/kube-client.ts';
import { LeaderLease } from './leader-lease.ts';

const KEY: ObjectKey = { namespace: 'operators', name: 'matrixkv-operator' };

test('the first candidate leads, and the second only after 15 s without a renewal', async (t) => {
  const world = await World.open(t);
  const first = world.add('first');
  await world.pass(0);
  const second = world.add('second');
  await world.pass(60_000);
  assert.deepEqual(world.leaders(), ['first']);
  first.isCut = true;
  await world.pass(9_000);
  assert.deepEqual(world.leaders(), ['first']);
  await world.pass(2_000);
  assert.deepEqual(first.losses.length, 1);
  assert.deepEqual(world.leaders(), []);
  await world.pass(10_000);
  assert.deepEqual(world.leaders(), ['second']);
  assert.deepEqual(second.losses, []);
  await world.pass(60_000);
  assert.equal(first.losses.length, 1, 'a loss is reported once');
});

test('a released lease is acquired at once', async (t) => {
  const world = await World.open(t);
  const first = world.add('first');
  await world.pass(1_000);
  world.add('second');
  await world.pass(20_000);
  await first.lease.close();
  assert.equal(first.lease.isLeader, false);
  await world.pass(2_500);
  assert.deepEqual(world.leaders(), ['second']);
  assert.deepEqual(first.losses, []);
  assert.equal(world.record()['leaseTransitions'], 1);
});

test('only one of two candidates acquires a free lease', async (t) => {
  const world = await World.open(t);
  world.add('first');
  world.add('second');
  world.add('third');
  await world.pass(1_000);
  assert.equal(world.leaders().length, 1);
  await world.pass(60_000);
  assert.equal(world.leaders().length, 1);
});

test('a second process with the identity of the leader does not also lead', async (t) => {
  const world = await World.open(t);
  world.add('same');
  await world.pass(1_000);
  world.add('same');
  await world.pass(60_000);
  assert.equal(world.leaders().length, 1);
  assert.ok(world.members.every(({ losses }) => losses.length === 0));
});

test('a stolen lease is lost at the next renewal', async (t) => {
  const world = await World.open(t);
  const first = world.add('first');
  await world.pass(1_000);
  world.fake.objects.change(KINDS.lease, KEY, (lease) => ({
    ...lease,
    spec: { ...world.record(), holderIdentity: 'thief' },
  }));
  await world.pass(5_000);
  assert.deepEqual(first.losses, ['its holder is now thief']);
});

test('a renewal whose response was lost does not lose the lease', async (t) => {
  const world = await World.open(t);
  const first = world.add('first');
  await world.pass(1_000);
  first.isDeaf = true;
  await world.pass(4_500);
  first.isDeaf = false;
  await world.pass(60_000);
  assert.deepEqual(world.leaders(), ['first']);
  assert.deepEqual(first.losses, []);
});

test('a candidate whose acquisition lost its response leads without waiting for the expiry', async (t) => {
  const world = await World.open(t);
  const first = world.add('first');
  const goDeaf = (): void => {
    first.isDeaf = true;
  };
  world.fake.fault({ on: /^POST/, before: goDeaf });
  await world.pass(500);
  first.isDeaf = false;
  assert.deepEqual(world.leaders(), []);
  await world.pass(6_000);
  assert.deepEqual(world.leaders(), ['first']);
});

test('a lost renewal is covered by the next one', async (t) => {
  const world = await World.open(t);
  const first = world.add('first');
  await world.pass(1_000);
  first.isCut = true;
  await world.pass(6_000);
  first.isCut = false;
  await world.pass(60_000);
  assert.deepEqual(first.losses, []);
  assert.deepEqual(world.leaders(), ['first']);
});

test('a leader survives a pause of 7 s, whenever it begins', async (t) => {
  const world = await World.open(t);
  const first = world.add('first');
  for (let runsMs = 1_000; runsMs <= 6_000; runsMs += 500) {
    await world.pass(runsMs);
    world.clock.jump(7_000);
    assert.ok(first.lease.isLeader, `after ${runsMs} ms`);
  }
  await world.pass(20_000);
  assert.deepEqual(first.losses, []);
});

test('a process that was paused does not lead, even before it notices the pause', async (t) => {
  const world = await World.open(t);
  const first = world.add('first');
  await world.pass(1_000);
  assert.ok(first.lease.isLeader);
  world.clock.jump(10_000);
  assert.equal(first.lease.isLeader, false);
  assert.deepEqual(first.losses, []);
});

test('acquire() returns false if the lease is closed first', async (t) => {
  const world = await World.open(t);
  world.add('first');
  await world.pass(1_000);
  const second = world.add('second');
  await world.pass(5_000);
  await second.lease.close();
  assert.equal(await second.acquired, false);
});

interface Member {
  readonly name: string;
  readonly lease: LeaderLease;
  readonly losses: string[];
  readonly acquired: Promise<boolean>;
  /** Nothing of what it says arrives. */
  isCut: boolean;
  /** What it says arrives, and no answer comes back. */
  isDeaf: boolean;
}

/** Operators with one lease, whose time the test moves, over real connections. */
class World {
  readonly clock = new HandClock();
  readonly members: Member[] = [];
  readonly fake: FakeApiServer;
  readonly #api: ApiServer;
  #callsOnTheirWay = 0;

  private constructor(fake: FakeApiServer) {
    this.fake = fake;
    const { credentials } = fake;
    this.#api = connectApiServer({ clock: new SystemClock(), timeoutMs: 60_000, credentials });
  }

  static async open(t: { after(end: () => Promise<void>): void }): Promise<World> {
    const world = new World(await FakeApiServer.start());
    t.after(async () => {
      for (const member of world.members) member.isCut = false;
      await Promise.all(world.members.map(({ lease }) => lease.close()));
      world.#api.close();
      await world.fake.close();
    });
    return world;
  }

  add(name: string): Member {
    const losses: string[] = [];
    const lease = new LeaderLease({
      api: {
        get: (...call) => this.#carry(member, () => this.#api.get(...call)),
        create: (...call) => this.#carry(member, () => this.#api.create(...call)),
        replace: (...call) => this.#carry(member, () => this.#api.replace(...call)),
      },
      clock: this.clock,
      random: new SeededRandom(this.members.length),
      observer: NOOP_OBSERVER,
      lease: KEY,
      identity: name,
      onLost: (why) => losses.push(why.replace(/_\w+/, '')),
    });
    const member: Member = {
      name,
      lease,
      losses,
      acquired: Promise.resolve().then(() => lease.acquire()),
      isCut: false,
      isDeaf: false,
    };
    this.members.push(member);
    return member;
  }

  leaders(): readonly string[] {
    return this.members.filter(({ lease }) => lease.isLeader).map(({ name }) => name);
  }

  record(): Readonly<Record<string, unknown>> {
    const lease = this.fake.objects.get(KINDS.lease, KEY);
    return lease !== undefined && 'spec' in lease ? { ...Object(lease.spec) } : {};
  }

  /** In small steps, each of which lets every call come back, and never with two leaders. */
  async pass(totalMs: number): Promise<void> {
    for (let passedMs = 0; passedMs <= totalMs; passedMs += 500) {
      if (passedMs > 0) this.clock.advance(500);
      do await new Promise((resolve) => setImmediate(resolve));
      while (this.#callsOnTheirWay > 0);
      assert.ok(this.leaders().length <= 1, `${this.leaders()} lead at the same time`);
    }
  }

  async #carry<Answer>(member: Member, call: () => Promise<Answer>): Promise<Answer> {
    const never = new Promise<Answer>(() => {});
    if (member.isCut) return never;
    this.#callsOnTheirWay += 1;
    try {
      const answer = await call();
      return member.isDeaf ? never : answer;
    } finally {
      this.#callsOnTheirWay -= 1;
    }
  }
}
