import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeApiServer } from '../../../test/deploy/operator/fake-api-server.ts';
import { HandClock } from '../../../test/deploy/operator/hand-clock.ts';
import { until } from '../../../test/harness/until.ts';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import { SeededRandom } from '../../lib/kernel/random.ts';
import { connectApiServer } from '../kube/api-server.ts';
import { KINDS } from '../kube/kube-client.ts';
import type { KubeObject } from '../kube/objects.ts';
import { type EventInput, EventRecorder } from './event-recorder.ts';

const MINUTE_MS = 60_000;

test('an event names what happened to which object, in its namespace', async (t) => {
  const world = await World.open(t);
  world.record({ message: 'The volume of demo-data-1 was replaced' });
  await world.until(1);
  const { reason, action, note, regarding, type, series } = world.events()[0] ?? {};
  assert.deepEqual([type, reason, action], ['Normal', 'Tried', 'Tried']);
  assert.equal(note, 'The volume of demo-data-1 was replaced');
  assert.equal(Object(regarding).uid, 'uid of demo');
  assert.equal(series, undefined);
});

test('a repeated event is counted, and written once a minute', async (t) => {
  const world = await World.open(t);
  world.record({});
  await world.until(1);
  for (const count of [20, 40]) {
    for (let time = 0; time < 20; time += 1) world.record({});
    world.clock.advance(MINUTE_MS);
    await world.until(1, ({ series }) => Object(series).count === count + 1);
  }
  world.clock.advance(MINUTE_MS);
  assert.equal(world.fake.requests.length, 3);
});

test('an event that repeats much later is recorded as a new one', async (t) => {
  const world = await World.open(t);
  world.record({});
  await world.until(1);
  world.clock.advance(10 * MINUTE_MS);
  world.record({});
  await world.until(2);
});

test('events are bounded for each object and reason, and crowd out no others', async (t) => {
  const world = await World.open(t);
  for (let number = 0; number < 100; number += 1) world.record({ message: `Attempt ${number}` });
  world.record({ about: cluster('other'), message: 'Last' });
  await until({ what: 'the last event', withinMs: 60_000, pollMs: 2 }, () =>
    world.events().some(({ note }) => note === 'Last') ? '' : 'all of it',
  );
  assert.equal(world.events().length, 26);
  world.clock.advance(10 * MINUTE_MS);
  world.record({ message: 'Attempt 100' });
  await world.until(27);
  for (let number = 0; number < 100; number += 1) world.record({ message: `Again ${number}` });
  world.record({ reason: 'MemberReplaced', message: 'Another reason' });
  await world.until(52);
});

test('a failure disturbs neither the caller nor later events', async (t) => {
  const world = await World.open(t);
  world.fake.fault({ on: /events/, outcome: { status: 500 } });
  world.record({ message: 'First' });
  world.record({ message: 'Second' });
  await world.until(1, ({ note }) => note === 'Second');
});

test('close() flushes pending events, and gives up if the API server is unreachable', async (t) => {
  const world = await World.open(t);
  for (let number = 0; number < 10; number += 1) world.record({ message: `Attempt ${number}` });
  await world.recorder.close();
  assert.equal(world.events().length, 10);
  world.record({ message: 'Late' });
  await world.recorder.close();
  assert.equal(world.events().length, 10);

  const other = await World.open(t);
  other.fake.fault({ on: /events/, times: 10, outcome: 'cut' });
  for (let number = 0; number < 10; number += 1) other.record({ message: `Attempt ${number}` });
  await other.recorder.close();
  assert.equal(other.fake.requests.length, 1);
});

function cluster(name: string): KubeObject {
  const { apiVersion, kind } = KINDS.cluster;
  return { apiVersion, kind, metadata: { namespace: 'kv', name, uid: `uid of ${name}` } };
}

class World {
  readonly clock = new HandClock();
  readonly fake: FakeApiServer;
  readonly recorder: EventRecorder;

  private constructor(fake: FakeApiServer) {
    this.fake = fake;
    const { credentials } = fake;
    this.recorder = new EventRecorder({
      api: connectApiServer({ clock: new SystemClock(), timeoutMs: 60_000, credentials }),
      clock: this.clock,
      random: new SeededRandom(1),
      observer: NOOP_OBSERVER,
      identity: 'operator-1',
    });
  }

  static async open(t: { after(end: () => Promise<void>): void }): Promise<World> {
    const world = new World(await FakeApiServer.start());
    t.after(async () => {
      await world.recorder.close();
      await world.fake.close();
    });
    return world;
  }

  record(happening: Partial<EventInput>): void {
    const common = {
      about: cluster('demo'),
      type: 'Normal',
      reason: 'Tried',
      message: '',
    } as const;
    this.recorder.record({ ...common, ...happening });
  }

  events(): readonly Readonly<Record<string, unknown>>[] {
    return this.fake.objects.list(KINDS.event, 'kv').map((event) => ({ ...event }));
  }

  async until(
    count: number,
    isSo: (event: Readonly<Record<string, unknown>>) => boolean = () => true,
  ): Promise<void> {
    await until({ what: `${count} events`, withinMs: 60_000, pollMs: 2 }, () => {
      const events = this.events();
      return events.length === count && events.every(isSo) ? '' : JSON.stringify(events);
    });
  }
}
