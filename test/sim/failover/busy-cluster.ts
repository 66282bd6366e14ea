// How many elections a cluster holds whose nodes are busy, but never fail (ADR 0009).

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { between } from '../../../src/lib/kernel/random.ts';
import type { LongTurns } from '../world/long-turns.ts';
import { NODES, Tenants } from './tenants.ts';

interface Busy extends LongTurns {
  readonly slow: readonly string[];
  /** The nodes that also stall for a second, one after another. */
  readonly stalling: readonly string[];
}

const STALL_MS = 1000;
const ROUNDS = 6;

const CASES: readonly Busy[] = [
  { turnMs: 0, shortTurns: 0, slow: [], stalling: NODES },
  { turnMs: 100, shortTurns: 0, slow: NODES, stalling: NODES },
  { turnMs: 300, shortTurns: 0, slow: NODES, stalling: NODES },
  { turnMs: 300, shortTurns: 0, slow: ['n1'], stalling: NODES },
  { turnMs: 700, shortTurns: 0, slow: ['n1'], stalling: [] },
  { turnMs: 1000, shortTurns: 0, slow: NODES, stalling: [] },
];

export function testBusyClusters(seeds: readonly number[]): void {
  for (const busy of CASES) {
    const turns = `turns of ${busy.turnMs} ms on ${busy.slow.length} nodes`;
    test(`${turns} and stalls on ${busy.stalling.length} cause no election`, async () => {
      for (const seed of seeds) assert.equal(await countElections(seed, busy), 0, `Seed ${seed}`);
    });
  }
}

/** Counts the shards that held an election. */
async function countElections(seed: number, busy: Busy): Promise<number> {
  const tenants = await Tenants.start({ seed, count: 21, nodes: NODES });
  const { cluster, random } = tenants;
  const elections = tenants.elections();
  for (const name of busy.slow) tenants.slowDown(name, busy);
  const writing = tenants.write(ROUNDS * 3500);
  for (let round = 0; round < ROUNDS; round += 1) {
    await cluster.run(between(random, 2000, 3000));
    const name = busy.stalling[round % busy.stalling.length];
    const clock = name === undefined ? undefined : cluster.member(name).clock;
    clock?.pause();
    await cluster.run(STALL_MS);
    clock?.resume();
  }
  await cluster.settle(writing);
  return elections.size;
}
