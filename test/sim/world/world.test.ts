// The world under real transports: two nodes that send each other one Raft heartbeat after the
// other.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { every } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { NOOP_EVENTS } from '../../../src/lib/wire/streams/link.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { NodeTransport } from '../../../src/node/core/transport/node-transport.ts';
import type { Envelope } from '../../../src/node/core/transport/transport.ts';
import { CALM_NETWORK, NOTHING_LOST, type RunPlan } from '../faults/fault-plan.ts';
import type { Fault } from '../faults/faults.ts';
import { type Lossiness, lossyTransport } from './lossy-transport.ts';
import type { NodePorts, SimulatedNode } from './machine.ts';
import { Scheduler } from './scheduler.ts';
import type { KeyService } from './targets.ts';
import { World } from './world.ts';

const INTERVAL_MS = 50;
const NAMES = ['one', 'two'];

const refuse = (): Promise<never> => Promise.reject(new MatrixError('UNSUPPORTED', 'No data here'));
const NO_DATA: KeyService = {
  get: refuse,
  put: refuse,
  delete: refuse,
  batch: refuse,
  scan: refuse,
  count: refuse,
};

/** A heartbeat whose commit is its number. */
function heartbeat(number: number): Envelope {
  const replica = { replicaId: 1, storeId: 0, role: 'voter' } as const;
  const message = { type: 'heartbeat', from: 1, to: 2, term: 1 } as const;
  return {
    shardId: 1,
    toStoreId: 0,
    from: replica,
    to: { ...replica, replicaId: 2 },
    shard: {
      start: new Uint8Array(),
      end: new Uint8Array(),
      epoch: { generation: 1, confVersion: 1 },
    },
    message: { ...message, commit: number, readSequence: 0 },
  };
}

interface Rig {
  readonly scheduler: Scheduler;
  readonly world: World;
  /** Numbers of the heartbeats that each node received, over all its processes. */
  readonly heard: ReadonlyMap<string, number[]>;
  readonly unreachable: readonly string[];
  /** Name and release of each process, in the order of their starts. */
  readonly starts: readonly string[];
}

/** What a leader sends while somebody waits for a read. */
const READING = {
  type: 'heartbeat',
  from: 1,
  to: 2,
  term: 1,
  commit: 0,
  readSequence: 1,
} as const;

function rig(faults: readonly Fault[], lossiness: Lossiness = NOTHING_LOST): Rig {
  const scheduler = new Scheduler();
  const heard = new Map(NAMES.map((name): [string, number[]] => [name, []]));
  const unreachable: string[] = [];
  const starts: string[] = [];
  const plan: RunPlan = {
    faults: faults.map((fault) => ({ atMs: 1_000, fault })),
    disk: { writeMicrosMin: 100, writeMicrosMax: 200, slowPerMille: 0 },
    network: CALM_NETWORK,
    lossiness,
    driftsPpm: [0, 0],
    wallErrorMsMax: 0,
  };
  const makeNode = (ports: NodePorts): SimulatedNode => ({
    kv: NO_DATA,
    start: () => {
      starts.push(`${ports.name} ${ports.version}`);
      return beat(ports, { heard: must(heard.get(ports.name), 'A known name'), unreachable });
    },
  });
  const random = new SeededRandom(1);
  const world = new World({ scheduler, random, names: NAMES, plan, makeNode });
  world.start();
  return { scheduler, world, heard, unreachable, starts };
}

async function beat(
  { name, names, clock, random, wire, lossiness }: NodePorts,
  seen: { readonly heard: number[]; readonly unreachable: string[] },
): Promise<void> {
  const inner = new NodeTransport({
    wire,
    clock,
    random,
    observer: NOOP_OBSERVER,
    clusterId: 'test',
    listenAddress: name,
    address: name,
  });
  const transport = lossyTransport(inner, { clock, random, lossiness, name: 'one' });
  await transport.start({
    onEnvelope: ({ message }) => {
      if (message.type === 'heartbeat') seen.heard.push(message.commit);
    },
    onCall: refuse,
    onSnapshot: refuse,
    onClient: () => NOOP_EVENTS,
    onUnreachable: (address) => seen.unreachable.push(`${name} > ${address}`),
    onLeftBehind: () => {},
  });
  const other = must(
    names.find((one) => one !== name),
    'There are two nodes',
  );
  let number = 0;
  every(clock, INTERVAL_MS, () => {
    number += 1;
    transport.send(other, heartbeat(number));
  });
}

function heardBy({ heard }: Rig, name: string): number {
  return heard.get(name)?.length ?? 0;
}

/** How many heartbeats each node receives in this span, which begins some time after the faults. */
async function heardDuring(run: Rig, span: { fromMs: number; untilMs: number }): Promise<number[]> {
  await run.scheduler.run({ untilMs: span.fromMs });
  const before = NAMES.map((name) => heardBy(run, name));
  await run.scheduler.run({ untilMs: span.untilMs });
  return NAMES.map((name, index) => heardBy(run, name) - (before[index] ?? 0));
}

const DURING = { fromMs: 1_500, untilMs: 3_500 };
const AFTER = { fromMs: 8_000, untilMs: 10_000 };
const ALL = 40;

function assertAbout(counts: readonly number[], expected: readonly number[]): void {
  counts.forEach((count, index) => {
    assert.ok(Math.abs(count - (expected[index] ?? 0)) <= 1, `${counts} instead of ${expected}`);
  });
}

describe('a world of two nodes', () => {
  test('without faults delivers every heartbeat once and in order', async () => {
    const run = rig([]);
    assertAbout(await heardDuring(run, DURING), [ALL, ALL]);
    const numbers = run.heard.get('two') ?? [];
    assert.deepEqual(
      numbers,
      numbers.map((_, index) => (numbers[0] ?? 0) + index),
    );
  });

  test('a partition blocks both directions, and ends', async () => {
    const run = rig([{ type: 'partition', nodes: ['one'], forMs: 4_000 }]);
    assertAbout(await heardDuring(run, DURING), [0, 0]);
    assertAbout(await heardDuring(run, AFTER), [ALL, ALL]);
  });

  test('a one-way cut blocks only that direction', async () => {
    const run = rig([{ type: 'one-way', from: 'one', to: 'two', forMs: 4_000 }]);
    assertAbout(await heardDuring(run, DURING), [ALL, 0]);
  });

  test('a crash stops both directions and breaks the connections, and a restart reconnects', async () => {
    const run = rig([{ type: 'crash', node: 'two', downMs: 4_000 }]);
    assertAbout(await heardDuring(run, DURING), [0, 0]);
    assert.ok(run.unreachable.includes('one > two'));
    assertAbout(await heardDuring(run, AFTER), [ALL, ALL]);
  });

  test('a paused node neither receives nor sends, and receives everything afterwards', async () => {
    const run = rig([{ type: 'pause', node: 'two', forMs: 4_000 }]);
    assertAbout(await heardDuring(run, DURING), [0, 0]);
    await run.scheduler.run({ untilMs: 5_500 });
    const before = heardBy(run, 'two');
    assert.ok(before > 80, `${before}`);
    assertAbout(await heardDuring(run, AFTER), [ALL, ALL]);
  });

  test('a muted node still receives, and a deafened node still sends', async () => {
    const muted = rig([{ type: 'mute', node: 'one', forMs: 4_000 }]);
    assertAbout(await heardDuring(muted, DURING), [ALL, 0]);
    assertAbout(await heardDuring(muted, AFTER), [ALL, ALL]);
    const deafened = rig([{ type: 'deafen', node: 'one', forMs: 4_000 }]);
    assertAbout(await heardDuring(deafened, DURING), [0, ALL]);
    const isolated = rig([{ type: 'isolate', node: 'one', forMs: 4_000 }]);
    assertAbout(await heardDuring(isolated, DURING), [0, 0]);
  });

  test('a disconnect breaks the connections, which are reestablished', async () => {
    const run = rig([{ type: 'disconnect', node: 'one' }]);
    assertAbout(await heardDuring(run, AFTER), [ALL, ALL]);
    assert.ok(run.unreachable.includes('one > two'));
    assert.ok(run.unreachable.includes('two > one'));
  });

  test('an upgrade restarts every machine, one after the other', async () => {
    const run = rig([{ type: 'upgrade', downMs: 1_000 }]);
    await run.scheduler.run({ untilMs: 20_000 });
    const started = (version: string): string[] =>
      run.starts.filter((start) => start.endsWith(version));
    assert.deepEqual(started('1.0.0'), ['one 1.0.0', 'two 1.0.0']);
    assert.deepEqual(started('2.0.0'), ['one 2.0.0', 'two 2.0.0']);
  });

  test('a fault can wait for an action, and hits the node that performs it', async () => {
    const run = rig([{ type: 'crash', node: { next: 'reader' }, downMs: 1_000_000 }]);
    await run.scheduler.run({ untilMs: 3_000 });
    assert.deepEqual(run.world.faultsInjected(), {});
    run.world.lookout.hear('two', { ...heartbeat(1), message: READING });
    await run.scheduler.run({ untilMs: 4_000 });
    assert.deepEqual(run.world.faultsInjected(), { crash: 1 });
    const [one, two] = run.world.targets();
    assert.deepEqual([one?.endpoint() === undefined, two?.endpoint() === undefined], [false, true]);
  });

  test('a fault that targets a role is skipped if no node has that role', async () => {
    const run = rig([{ type: 'crash', node: { role: 'prophet-leader' }, downMs: 1_000 }]);
    await run.scheduler.run({ untilMs: 3_000 });
    assert.deepEqual(run.world.faultsInjected(), {});
  });

  test('a heal ends every fault at once', async () => {
    const run = rig([
      { type: 'crash', node: 'one', downMs: 1_000_000 },
      { type: 'partition', nodes: ['two'], forMs: 1_000_000 },
      { type: 'pause', node: 'two', forMs: 1_000_000 },
    ]);
    assertAbout(await heardDuring(run, DURING), [0, 0]);
    run.world.heal();
    assertAbout(await heardDuring(run, AFTER), [ALL, ALL]);
  });

  test('a lossy transport loses, repeats and reorders single messages', async () => {
    const rates = { lostPerMille: 300, repeatedPerMille: 300, delayedPerMille: 300 };
    const run = rig([], { ...rates, delayMsMax: 400 });
    await run.scheduler.run({ untilMs: 20_000 });
    const numbers = run.heard.get('two') ?? [];
    const different = new Set(numbers);
    assert.ok(different.size < 380, `${different.size}: none is lost`);
    assert.ok(different.size < numbers.length, 'None is repeated');
    assert.ok(
      numbers.some((number, index) => number < (numbers[index - 1] ?? 0)),
      'None is overtaken',
    );
  });
});

describe('a world in which a write fails', () => {
  /** Nodes that write all the time; what they do when a write fails is up to the test. */
  function failing(takeFailure: (ports: NodePorts, error: unknown) => void): Rig['scheduler'] {
    const scheduler = new Scheduler();
    const plan: RunPlan = {
      faults: [{ atMs: 1_000, fault: { type: 'fail-write', node: 'one' } }],
      disk: { writeMicrosMin: 100, writeMicrosMax: 200, slowPerMille: 0 },
      network: CALM_NETWORK,
      lossiness: NOTHING_LOST,
      driftsPpm: [],
      wallErrorMsMax: 0,
    };
    const makeNode = (ports: NodePorts): SimulatedNode => {
      const write = (engine: Engine): void => {
        const operation = { type: 'put', key: Uint8Array.of(1), value: Uint8Array.of(1) } as const;
        engine.write([operation]).then(
          () => ports.clock.after(10, () => write(engine)),
          (error: unknown) => takeFailure(ports, error),
        );
      };
      return { kv: NO_DATA, start: async () => write(await ports.openEngine(() => {})) };
    };
    new World({ scheduler, random: new SeededRandom(1), names: NAMES, plan, makeNode }).start();
    return scheduler;
  }

  test('restarts a process that exits because of it', async () => {
    let ends = 0;
    const scheduler = failing((ports, error) => {
      ends += 1;
      ports.ended(error);
    });
    await scheduler.run({ untilMs: 5_000 });
    assert.equal(ends, 1);
  });

  test('fails the run if the process keeps running', async () => {
    const scheduler = failing(() => {});
    await assert.rejects(
      scheduler.run({ untilMs: 5_000 }),
      /one goes on 1000 ms after a failed write/,
    );
  });

  test('fails the run if a process exits for another reason', async () => {
    const scheduler = failing((ports) => ports.ended(new Error('I had enough')));
    await assert.rejects(scheduler.run({ untilMs: 5_000 }), /I had enough/);
  });
});
