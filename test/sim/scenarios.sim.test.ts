// Faults that are written down, one kind at a time: what each may cost those who use the cluster,
// and what the cluster must look like after it. In all of them every key is linearizable, every
// node serves again in the end, and the disks agree.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Fault } from './faults/faults.ts';
import { watchSuccessors } from './mutants/successors.ts';
import {
  once,
  repeated,
  runScene as runAnyScene,
  type Scene,
  type SceneSeen,
  slowestCallMs,
  successesIn,
} from './scenario.ts';
import type { RunSeen } from './simulation.ts';
import { FIVE, FOUR, PROPHETS, SIX, THREE } from './world/topologies.ts';

const PROPHET_LEADER = { role: 'prophet-leader' } as const;
const BUSIEST = { role: 'busiest-leader' } as const;
/** Where roles are apart. */
const DATA_ONLY = SIX.filter((name) => !PROPHETS.includes(name));
/**
 * Heartbeats of 150 ms, elections of 1 to 2 s, sometimes a second one, and the clients' own pauses.
 */
const FAIL_OVER_MS = 4_000;
/** Leaders are handed over first: nobody waits for an election time-out. */
const HAND_OVER_MS = 500;

/** So that what one fault began is over when the next one comes. */
const TIMES = { fromMs: 4_000, everyMs: 6_000, count: 3 };

/**
 * Scenes count on a first leader within 2 s. With a few seeds it takes an election time-out longer:
 * then early calls end unknown, and early faults find no leader.
 */
function runScene(scene: Scene): Promise<SceneSeen> {
  return runAnyScene({ seed: 2, ...scene });
}

function assertServed({ silenceMsMax }: SceneSeen, withinMs: number): void {
  assert.ok(silenceMsMax <= withinMs, `Nobody was served for ${silenceMsMax} ms`);
}

describe('a simulated cluster', () => {
  test('serves every call without faults, also while shards split', async () => {
    for (const splits of [false, true]) {
      const scene = { splits, keys: 12, faultsMs: 8_000 };
      const { operations, succeeded, unknown } = await runScene(scene);
      assert.equal(unknown, 0);
      // Only the very first calls find no shard yet.
      assert.ok(succeeded > operations - 100, `${succeeded} of ${operations}`);
    }
  });

  test('serves every call in every topology', async () => {
    for (const nodes of [THREE, FOUR, FIVE, SIX]) {
      const scene = { nodes, rolesApart: nodes === SIX, splits: true, keys: 12, faultsMs: 5_000 };
      const seen = await runScene(scene);
      assert.equal(seen.unknown, 0, `${nodes.length} nodes`);
      assert.deepEqual(seen.machines, nodes);
    }
  });
});

describe('processes: a simulated cluster', () => {
  test('has no unknown outcome while nodes are stopped one after the other', async () => {
    const faults = THREE.map((node, at) =>
      once({ type: 'stop', node, downMs: 1_000 }, 5_000 * (at + 1)),
    );
    const { unknown } = await runScene({ faults });
    assert.equal(unknown, 0);
  });

  test('lesson 14: serves every call promptly during a rolling upgrade', async () => {
    const faults = [once({ type: 'upgrade', downMs: 500 }, 5_000)];
    const scene = { nodes: FOUR, splits: true, keys: 12 };
    const seen = await runScene({ ...scene, faults, faultsMs: 25_000 });
    assert.equal(seen.unknown, 0);
    const slowestMs = slowestCallMs(seen, { fromMs: 4_000 });
    assert.ok(slowestMs <= HAND_OVER_MS, `A call took ${slowestMs} ms`);
    const versions = [...seen.prophet.stores.values()].map(({ version }) => version);
    assert.deepEqual(versions, ['2.0.0', '2.0.0', '2.0.0', '2.0.0']);
  });

  test('elects a new leader promptly when one is killed', async () => {
    const faults = repeated({ type: 'crash-in-write', node: BUSIEST, downMs: 3_000 }, TIMES);
    assertServed(await runScene({ faults }), FAIL_OVER_MS);
  });

  test('recovers from power outages', async () => {
    const at = [3_000, 6_000, 6_500, 9_000, 12_000, 15_000, 18_000];
    const faults = at.map((atMs) => once({ type: 'blackout', downMs: 500 }, atMs));
    await runScene({ splits: true, faults });
  });

  test('catches up lagging followers by snapshot', async () => {
    const faults = THREE.map((node, at) =>
      once({ type: 'crash', node, downMs: 3_000 }, 4_000 + 5_000 * at),
    );
    await runScene({ splits: true, logEntriesMax: 8, faults, keys: 12 });
  });

  test('lesson 20: survives the loss of the sender or the receiver of a snapshot', async () => {
    const ends = ['snapshot-sender', 'snapshot-receiver'] as const;
    const faults = THREE.flatMap((node, at) => {
      const next = ends[at % 2] ?? 'snapshot-sender';
      return [
        once({ type: 'crash', node, downMs: 3_000 }, 4_000 + 5_000 * at),
        once({ type: 'crash-in-write', node: { next }, downMs: 500 }, 4_500 + 5_000 * at),
      ];
    });
    const { faults: counts } = await runScene({ splits: true, logEntriesMax: 4, faults, keys: 12 });
    assert.ok((counts['crash-in-write'] ?? 0) > 0, 'No snapshot was hit');
  });

  test('lesson 8: survives the loss of a node that has just split a shard', async () => {
    const node = { next: 'splitter' } as const;
    for (const type of ['crash', 'isolate', 'pause'] as const) {
      const fault: Fault =
        type === 'crash' ? { type, node, downMs: 2_000 } : { type, node, forMs: 2_000 };
      const faults = repeated(fault, { fromMs: 600, everyMs: 1_500, count: 6 });
      const seen = await runScene({ splits: true, keys: 16, faults, faultsMs: 12_000 });
      assert.ok((seen.faults[type] ?? 0) > 0, `No split was hit by ${type}`);
    }
  });

  test('lesson 2: returns no stale value after a pause in the middle of a read', async () => {
    const fault: Fault = { type: 'pause', node: { next: 'reader' }, forMs: 4_000 };
    const seen = await runScene({ keys: 2, clients: 10, faults: repeated(fault, TIMES) });
    assert.equal(seen.faults['pause'], TIMES.count);
    assertServed(seen, FAIL_OVER_MS);
  });
});

describe('the network: a simulated cluster', () => {
  for (const type of ['isolate', 'mute', 'deafen'] as const) {
    test(`elects a new leader promptly after the fault "${type}" on its leader`, async () => {
      const faults = repeated({ type, node: BUSIEST, forMs: 4_000 }, TIMES);
      assertServed(await runScene({ faults }), FAIL_OVER_MS);
    });
  }

  test('keeps serving when connections are reset', async () => {
    const faults = repeated({ type: 'disconnect', node: BUSIEST }, TIMES);
    assertServed(await runScene({ faults }), 1_000);
  });
});

describe('clocks: a simulated cluster', () => {
  test('loses no call when wall clocks are set forward and back', async () => {
    const hour = 3_600_000;
    const steps = [hour, -2 * hour, hour];
    const faults = THREE.flatMap((node, at) =>
      steps.map((byMs, step) =>
        once({ type: 'set-clock', node, byMs }, 3_000 + 5_000 * at + 1_000 * step),
      ),
    );
    const { unknown } = await runScene({ faults });
    assert.equal(unknown, 0);
  });

  test('starts no pre-vote on a node that resumes from a pause, because late ticks do not burst', async () => {
    const asked = new Map<string, number>();
    const onBegin = ({ world, scheduler }: RunSeen): void => {
      scheduler.after(6_900, () => asked.set('before', world.lookout.preVotesOf('four')));
      // Sooner than an election time-out after it wakes up.
      scheduler.after(7_500, () => asked.set('after', world.lookout.preVotesOf('four')));
    };
    const faults = [once({ type: 'pause', node: 'four', forMs: 3_000 }, 4_000)];
    await runScene({ nodes: FOUR, splits: true, keys: 12, faults, faultsMs: 12_000, onBegin });
    assert.equal(asked.get('after'), asked.get('before'));
  });
});

describe('Prophet: a simulated cluster', () => {
  test('lesson 21: reads and writes for ten minutes without any node of Prophet', async () => {
    const minutes = { fromMs: 10_000, untilMs: 610_000 };
    const downMs = minutes.untilMs - minutes.fromMs;
    const faults = [once({ type: 'prophet-blackout', downMs }, minutes.fromMs)];
    const scene = {
      nodes: SIX,
      rolesApart: true,
      clients: 1,
      called: DATA_ONLY,
      pauseMsMax: 1_000,
      faults,
    };
    const seen = await runScene({ ...scene, faultsMs: minutes.untilMs + 2_000 });
    assert.equal(seen.unknown, 0);
    assertServed(seen, 1_500);
  });

  test('keeps serving while the leader of Prophet is killed, isolated or paused', async () => {
    const node = PROPHET_LEADER;
    const faults = [
      once({ type: 'crash', node, downMs: 3_000 }, 4_000),
      once({ type: 'isolate', node, forMs: 4_000 }, 9_000),
      once({ type: 'pause', node, forMs: 4_000 }, 15_000),
    ];
    const seen = await runScene({ nodes: SIX, rolesApart: true, called: DATA_ONLY, faults });
    assert.equal(seen.unknown, 0);
    assertServed(seen, 250);
  });

  test('ADR 0008: lets no member vote that has lost its disk', async () => {
    const faults = [once({ type: 'wipe', node: 'one', downMs: 1_000 }, 8_000)];
    const seen = await runScene({ nodes: FOUR, splits: true, keys: 12, faults });
    assert.equal(seen.faults['wipe'], 1);
    assert.deepEqual(seen.machines, ['two', 'three', 'four']);
  });
});

describe('disks: a simulated cluster', () => {
  test('ADR 0012: elects a new leader promptly when the disk of a leader hangs', async () => {
    const faults = repeated({ type: 'stall-disk', node: BUSIEST, forMs: 5_000 }, TIMES);
    assertServed(await runScene({ faults }), FAIL_OVER_MS);
  });

  for (const { role, silenceMs } of [
    { role: 'prophet-leader', silenceMs: 250 },
    { role: 'busiest-leader', silenceMs: FAIL_OVER_MS },
    { role: 'follower', silenceMs: 250 },
  ] as const) {
    test(`lesson 15: keeps serving while an fsync of a ${role} takes ten seconds`, async () => {
      const node = { role };
      const faults = [
        once({ type: 'stall-disk', node, forMs: 10_000 }, 3_000),
        // One late write after the other: in between, the node has a moment to say something old.
        once({ type: 'slow-disk', node, factor: 4_000, forMs: 12_000 }, 15_000),
      ];
      const scene = { nodes: SIX, rolesApart: true, called: DATA_ONLY, clients: 3, faults };
      const seen = await runScene({ ...scene, faultsMs: 30_000 });
      assert.deepEqual(seen.faults, { 'slow-disk': 1, 'stall-disk': 1 });
      assertServed(seen, silenceMs);
    });
  }

  test('lesson 15: elects a new Prophet leader once the current one must write to a stalled disk', async () => {
    const faults = [
      once({ type: 'stall-disk', node: PROPHET_LEADER, forMs: 10_000 }, 4_000),
      // A store that starts registers, and that has to be written down.
      once({ type: 'stop', node: 'four', downMs: 100 }, 5_000),
    ];
    const leaders: (string | undefined)[] = [];
    const onBegin = ({ world, scheduler }: RunSeen): void => {
      for (const atMs of [4_000, 5_100 + FAIL_OVER_MS]) {
        scheduler.after(atMs, () => leaders.push(world.lookout.find('prophet-leader')));
      }
    };
    await runScene({ nodes: SIX, rolesApart: true, clients: 3, faults, onBegin });
    const [hanging, other] = leaders;
    assert.ok(hanging !== undefined && other !== hanging, `${other} leads after ${hanging}`);
  });

  test('keeps serving while a disk is a hundred times slower', async () => {
    const fault: Fault = { type: 'slow-disk', node: BUSIEST, factor: 100, forMs: 5_000 };
    assertServed(await runScene({ faults: repeated(fault, TIMES) }), FAIL_OVER_MS);
  });

  test('lesson 16: recovers automatically when full disks have space again', async () => {
    const fill = (node: string): Fault => ({ type: 'fill-disk', node, percent: 100, forMs: 5_000 });
    const faults = THREE.map((node) => once(fill(node), 5_000));
    const seen = await runScene({ faults });
    assert.equal(successesIn(seen, { fromMs: 7_000, untilMs: 10_000 }), 0);
    assert.ok(successesIn(seen, { fromMs: 15_000, untilMs: 20_000 }) > 100);
  });

  test('continues without a node whose write failed, and lets it rejoin', async () => {
    const faults = THREE.map((node, at) => once({ type: 'fail-write', node }, 4_000 * (at + 1)));
    assertServed(await runScene({ faults }), FAIL_OVER_MS);
  });

  test('lesson 23: replaces corrupt replicas, with and without a spare store', async () => {
    for (const nodes of [THREE, FOUR]) {
      const faults = repeated(
        { type: 'flip-bit', node: BUSIEST, records: ['data', 'session', 'log', 'hard-state'] },
        { fromMs: 4_000, everyMs: 12_000, count: 4 },
      );
      // A record that is written again before anybody reads it was never damaged for anybody.
      const scene = {
        nodes,
        splits: true,
        keys: 24,
        pauseMsMax: 1_000,
        hashCheckIntervalMs: 1_000,
      };
      const seen = await runAnyScene({ ...scene, faults, faultsMs: 50_000 });
      assert.equal(seen.faults['flip-bit'], 4);
      assertServed(seen, FAIL_OVER_MS);
      const changes = [...seen.prophet.shards.values()].map(({ epoch }) => epoch.confVersion - 1);
      // Out, in, promoted: what else would change members here?
      if (nodes === THREE) assert.ok(Math.max(...changes) >= 3, `changes: ${changes.join()}`);
    }
  });

  test('lesson 23: continues without a corrupt Prophet member', async () => {
    const faults = [
      // Right before the end of the process, as records of stores are written again now and then.
      once({ type: 'flip-bit', node: 'one', records: ['prophet'] }, 8_000),
      once({ type: 'crash', node: 'one', downMs: 500 }, 8_010),
      // Of the two others each is needed now.
      once({ type: 'flip-bit', node: 'two', records: ['prophet'] }, 14_000),
    ];
    const seen = await runScene({ faults, hashCheckIntervalMs: 1_000 });
    assert.equal(seen.faults['flip-bit'], 1);
    assertServed(seen, FAIL_OVER_MS);
  });

  test('re-replicates the replicas of a lost machine to the spare one', async () => {
    for (const node of ['one', 'four']) {
      const faults = [once({ type: 'lose', node }, 12_000)];
      const { machines } = await runScene({ nodes: FOUR, splits: true, faults, keys: 12 });
      assert.deepEqual(
        machines,
        FOUR.filter((name) => name !== node),
      );
    }
  });

  test('lesson 12: treats a machine with a new disk as a new store', async () => {
    const faults = [once({ type: 'wipe', node: 'four', downMs: 1_000 }, 12_000)];
    const { prophet } = await runScene({ nodes: FOUR, splits: true, faults, keys: 12 });
    const [old, fresh, ...others] = [...prophet.stores.values()].filter(
      ({ name }) => name === 'four',
    );
    assert.deepEqual(others, []);
    assert.deepEqual([old?.address, fresh?.address], ['', 'four']);
    const holders = [...prophet.shards.values()].flatMap(({ replicas }) =>
      replicas.map(({ storeId }) => storeId),
    );
    assert.ok(holders.includes(fresh?.id ?? 0), 'The new store holds nothing');
    assert.ok(!holders.includes(old?.id ?? 0), 'The old store still counts');
  });

  test('re-replicates a wiped store at once, and rejects its old disk when that returns', async () => {
    const seen = await runScene({
      nodes: SIX,
      rolesApart: true,
      keys: 5,
      faultsMs: 20_000,
      faults: [once({ type: 'wipe', node: 'six', downMs: 500, returnsMs: 7_000 }, 6_000)],
      onBegin: watchSuccessors('one'),
    });
    assert.equal(seen.faults['old-disk'], 1);
    const [old, fresh] = [...seen.prophet.stores.values()].filter(({ name }) => name === 'six');
    assert.deepEqual([old?.state, old?.address], ['removed', '']);
    assert.deepEqual([fresh?.state, fresh?.address], ['serving', 'six']);
  });

  test('accepts the old disk while its replicas are still members, and then the newer disk', async () => {
    const seen = await runScene({
      nodes: SIX,
      rolesApart: true,
      keys: 5,
      faultsMs: 16_000,
      faults: [once({ type: 'wipe', node: 'six', downMs: 500, returnsMs: 1 }, 6_000)],
    });
    assert.equal(seen.faults['old-disk'], 1);
    const stores = [...seen.prophet.stores.values()].filter(({ name }) => name === 'six');
    assert.deepEqual(stores.map(({ state, address }) => [state, address]).toSorted(), [
      ['removed', ''],
      ['serving', 'six'],
    ]);
  });

  test('spreads replicas over all zones, whichever stores registered first', async () => {
    for (const seed of [1, 2, 3]) {
      const { prophet } = await runScene({ seed, nodes: FIVE, zones: 3, faultsMs: 2_000 });
      for (const { replicas } of prophet.shards.values()) {
        const zones = replicas.map(({ storeId }) => prophet.stores.get(storeId)?.labels['zone']);
        assert.deepEqual(zones.toSorted(), ['zone 0', 'zone 1', 'zone 2']);
      }
    }
  });

  test('gets no second machine loss injected until the first is re-replicated', async () => {
    const scene = { nodes: FIVE, splits: true, keys: 12 };
    const first = once({ type: 'lose', node: 'four' }, 12_000);
    const soon = [first, once({ type: 'lose', node: 'five' }, 12_500)];
    const late = [first, once({ type: 'lose', node: 'five' }, 40_000)];
    assert.equal((await runScene({ ...scene, faults: soon })).faults['lose'], 1);
    assert.equal((await runScene({ ...scene, faults: late, faultsMs: 45_000 })).faults['lose'], 2);
  });
});
