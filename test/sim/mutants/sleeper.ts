// A node that was paused in a healthy cluster must not start an election as soon as it resumes. It
// would if its late ticks fired in a burst.

import { violated } from '../invariants/violation.ts';
import type { RunSeen } from '../simulation.ts';

/** The first leaders are elected by this time. */
const ELECTED_MS = 2_900;
const LOOK_MS = 100;

/** Faults may target only this machine. */
export function watchSleeper(machine: string): (run: RunSeen) => void {
  return ({ world, scheduler }) => {
    let asked: number | undefined;
    const look = (): void => {
      scheduler.after(LOOK_MS, look);
      const now = world.lookout.preVotesOf(machine);
      asked ??= now;
      if (now > asked) violated(`${machine} asks for votes although its leader is alive`);
    };
    scheduler.after(ELECTED_MS, look);
  };
}
