import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { UsageError } from '../../harness/usage-error.ts';
import { commandFor, parseOptions } from '../options.ts';
import { FAULT_KINDS, type FaultKind } from './fault.ts';
import { describePlan, drawPlan, type PlannedFault } from './plan.ts';

const HOUR_MS = 3_600_000;

function draw(
  seed: number,
  options: { kinds?: readonly FaultKind[]; nodes?: number } = {},
): readonly PlannedFault[] {
  const { kinds = FAULT_KINDS, nodes = 4 } = options;
  const random = new SeededRandom(seed);
  const [fillable, wipeable] = [[1, 3], nodes > 3 ? [3] : []];
  return drawPlan({ random, nodes, kinds, durationMs: HOUR_MS, fillable, wipeable });
}

function parse(...argv: readonly string[]): ReturnType<typeof parseOptions> {
  return parseOptions(argv, () => 77);
}

describe('the plan of a chaos run', () => {
  test('is the same for the same seed, and differs for another', () => {
    assert.deepEqual(draw(5), draw(5));
    assert.notDeepEqual(draw(5), draw(6));
    assert.equal(describePlan(draw(5)).split('\n').length, draw(5).length);
  });

  test('has every kind of fault, on one, several and all nodes, and ends in time', () => {
    const plan = draw(1);
    assert.deepEqual(new Set(plan.map(({ fault }) => fault.kind)), new Set(FAULT_KINDS));
    const sizes = plan.flatMap(({ fault }) => (fault.kind === 'kill' ? [fault.nodes.length] : []));
    assert.deepEqual(new Set(sizes), new Set([1, 2, 3, 4]));
    for (const { atMs, fault } of plan) assert.ok(atMs + fault.forMs <= HOUR_MS);
    for (const [index, { atMs }] of plan.entries()) assert.ok(atMs >= (plan[index - 1]?.atMs ?? 0));
  });

  test('has only faults that were requested and are possible', () => {
    const kinds = new Set(draw(2, { kinds: ['kill', 'wipe'] }).map(({ fault }) => fault.kind));
    assert.deepEqual(kinds, new Set(['kill', 'wipe']));
    assert.deepEqual(draw(2, { kinds: ['wipe'], nodes: 3 }), []);
  });

  test('wipes one disk at a time, and never overlaps two faults of one kind', () => {
    for (const [index, one] of draw(3).entries()) {
      for (const other of draw(3).slice(index + 1)) {
        const doMeet = other.atMs < one.atMs + one.fault.forMs;
        assert.ok(!doMeet || other.fault.kind !== one.fault.kind);
      }
    }
  });

  test('partitions nodes from others, never a node from itself', () => {
    for (const { fault } of draw(4, { kinds: ['partition'] })) {
      if (fault.kind !== 'partition') continue;
      assert.ok(fault.from.length > 0 && fault.to.length > 0);
      assert.ok(!fault.from.some((node) => fault.to.includes(node)));
      if (!fault.isOneWay) assert.equal(fault.from.length + fault.to.length, 4);
    }
  });
});

describe('the options of a chaos run', () => {
  test('have defaults, and the printed command reproduces them', () => {
    const options = parse();
    assert.ok(options !== 'help');
    assert.deepEqual(options, {
      durationMs: 60_000,
      seed: 77,
      nodes: 4,
      kinds: FAULT_KINDS,
      network: 'auto',
      history: undefined,
      transfers: undefined,
      isKept: false,
    });
    for (const durationMs of [60_000, 90_000, 12_345]) {
      const command: string = commandFor({ ...options, durationMs }).replace(
        'npm run chaos -- ',
        '',
      );
      assert.deepEqual(parse(...command.split(' ')), { ...options, durationMs });
    }
  });

  test('are rejected with the value and a remedy', () => {
    const cases: readonly [readonly string[], RegExp][] = [
      [['--duration', '5'], /--duration 5 is not a duration from 5s to 24h, such as 5m/],
      [['--duration', '1s'], /--duration 1s/],
      [['--seed', '-1'], /'--seed'/],
      [['--seed', '1.5'], /--seed 1\.5 is not an integer/],
      [['--nodes', '2'], /--nodes 2 is not an integer from 3 to 9/],
      [['--faults', 'kill,meteor'], /--faults "meteor" is not a fault kind: use any of kill,/],
      [['--network', 'pigeons'], /--network pigeons is not known: use auto or proxies/],
      [['--surprise'], /'--surprise'/],
    ];
    for (const [argv, pattern] of cases) {
      assert.throws(
        () => parse(...argv),
        (error) => error instanceof UsageError && pattern.test(error.message),
        argv.join(' '),
      );
    }
  });

  test('give the same plan for any order of the kinds', () => {
    const [one, other] = [parse('--faults', 'wipe,kill'), parse('--faults', 'kill, wipe,kill')];
    assert.deepEqual(one, other);
  });
});
