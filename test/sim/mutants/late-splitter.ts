// An actor that splits the shards of a committed transaction while its resolves may be delayed. One
// split moves the primary key, and the other separates two locks.

import { sleep } from '../../../src/lib/kernel/clock.ts';
import { callNode } from '../watches/node-calls.ts';
import { actorOf } from './progress.ts';

const ROUNDS = 10;
const DOWN_MS = 10;
/** Long enough for the elections, and for a lock to time out. */
const RECOVERY_MS = 4_000;
/** Longer than the delay of a resolve. */
const RESOLVE_MS = 300;

export const splitBeforeResolves = actorOf(async (run) => {
  const { world, clock } = run.context;
  for (let round = 0; round < ROUNDS; round += 1) {
    const [primary, other] = [`~a/${round}`, `~b/${round}`];
    await callNode(run.context, run.batch([primary, other, `${other}+`, '~c']));
    await Promise.all([run.split(`${primary}+`), run.split(`${other}+`)]);
    // A crash loses the delayed resolves, so that only the commit record knows the outcome.
    const crashes = round % 2 === 1;
    if (crashes) for (const { name } of world.targets()) world.restart(name, DOWN_MS);
    await sleep(clock, crashes ? RECOVERY_MS : RESOLVE_MS);
  }
});
