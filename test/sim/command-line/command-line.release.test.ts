import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { CommanderError } from 'commander';
import type { Reduction } from '../faults/reduction.ts';
import { MUTANTS } from '../mutants/mutants.ts';
import { commandOf, readOptions } from './options.ts';
import { Progress } from './progress.ts';
import { search } from './search.ts';
import type { SeedOutcome } from './seed-outcome.ts';
import { shrink } from './shrink.ts';
import { Totals } from './totals.ts';

describe('the options', () => {
  test('round-trip through the printed command', () => {
    const reductions: readonly Reduction[] = [
      {},
      { keep: [] },
      { keep: [3, 7], without: ['lossiness', 'drift'] },
      { clients: 1, keys: 2, nodes: 3, faultsMs: 2_000 },
    ];
    for (const reduction of reductions) {
      const words = commandOf(42, reduction).split(' ').slice(4);
      const read = readOptions(words);
      assert.equal(read.seed, 42);
      assert.deepEqual(read.reduction, reduction);
    }
  });
});

describe('planted bugs', () => {
  test('are all selected if none is named', () => {
    assert.equal(readOptions(['--mutants']).mutants, MUTANTS);
    const named = readOptions(['--mutants', 'second-vote,vote-forgotten', '--jobs', '2']).mutants;
    assert.deepEqual(
      named?.map(({ name }) => name),
      ['second-vote', 'vote-forgotten'],
    );
  });

  test('are rejected if the name is unknown, or together with --shrink', () => {
    for (const words of [['none'], ['second-vote', '--seed', '1', '--shrink']]) {
      assert.throws(() => readOptions(['--mutants', ...words]), CommanderError);
    }
  });
});

describe('shrinking', () => {
  /** Fails as long as all of these stay. */
  async function least(
    wanted: Reduction & { readonly keep: readonly number[] },
  ): Promise<Reduction> {
    return shrink({
      from: {},
      faults: 20,
      nodes: 5,
      stillFails: async ({ keep, without = [], clients = 10, nodes = 5 }) =>
        wanted.keep.every((fault) => keep?.includes(fault) ?? true) &&
        !without.includes('network') &&
        clients >= (wanted.clients ?? 1) &&
        nodes >= (wanted.nodes ?? 3),
      onStep: () => {},
    });
  }

  test('keeps only what the failure needs', async () => {
    const smallest = await least({ keep: [2, 11, 19], clients: 2, nodes: 4 });
    assert.deepEqual(smallest.keep, [2, 11, 19]);
    assert.ok(smallest.without?.includes('drift'));
    assert.ok(!smallest.without?.includes('network'));
    assert.equal(smallest.clients, 2);
    assert.equal(smallest.nodes, 4);
  });

  test('detects that a failure needs no fault at all', async () => {
    assert.deepEqual((await least({ keep: [] })).keep, []);
  });
});

describe('a search', () => {
  test('runs each seed once, in several processes, and reports the totals', async () => {
    const outcomes: SeedOutcome[] = [];
    const totals = new Totals();
    await search({
      from: 5,
      seeds: 3,
      jobs: 2,
      wipes: false,
      signal: new AbortController().signal,
      onOutcome: (outcome) => {
        outcomes.push(outcome);
        totals.add(outcome);
      },
    });
    assert.deepEqual(outcomes.map(({ seed }) => seed).sort(), [5, 6, 7]);
    assert.deepEqual(
      outcomes.flatMap(({ failure }) => failure?.story ?? []),
      [],
    );
    const table = totals.describe(1_000);
    assert.match(table, /seeds +3\n/);
    assert.match(table, /violations +0\n/);
    for (const { report, processorMs } of outcomes) {
      assert.ok(processorMs > 0);
      assert.match(table, new RegExp(`of ${report?.nodes} nodes, per core +\\d+\\n`));
    }
  });

  test('ends at once when it is stopped', async () => {
    const stopped = new AbortController();
    let ended = 0;
    await search({
      from: 1,
      seeds: 1_000,
      jobs: 2,
      wipes: false,
      signal: stopped.signal,
      onOutcome: () => {
        ended += 1;
        stopped.abort();
      },
    });
    assert.equal(ended, 1);
  });

  test('names the seeds that failed, with the reason in one line', () => {
    const totals = new Totals();
    const failure = { kind: 'unsafe', reason: 'Two leaders\nof one term', story: '' };
    totals.add({ seed: 77, processorMs: 9, figures: undefined, report: undefined, failure });
    const table = totals.describe(1_000);
    assert.match(table, /77 +unsafe +Two leaders\n/);
    assert.equal(totals.failures, 1);
  });
});

test('progress is a bar on a terminal, and an occasional line in logs', () => {
  let now = 0;
  const shown = (isTerminal: boolean): string => {
    let text = '';
    const write = (more: string): void => {
      text += more;
    };
    const words = ['seeds', 'failed'] as const;
    const progress = new Progress({ total: 100, words, isTerminal, write, now: () => now });
    for (let done = 1; done <= 100; done += 1) {
      now += 1_000;
      progress.show(done, 0);
    }
    progress.clear();
    return text;
  };
  assert.equal(shown(false).split('\n').length, 4);
  assert.match(shown(true), /\r\[#{15}\.{15}\] 50\/100 seeds, 0 failed, 50 s left/);
});
