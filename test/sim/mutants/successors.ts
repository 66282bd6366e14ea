// When a node returns with a new disk, Prophet must not wait for the old store. It re-replicates
// the shards immediately and removes the store before an unreachable one would even be declared
// down. After that, the old disk is rejected permanently.

import { violated } from '../invariants/violation.ts';
import type { RunSeen } from '../simulation.ts';

/** Less than the 10 s after which a simulated cluster declares an unreachable store down. */
const REPAIR_MS_MAX = 8_000;
const LOOK_MS = 250;
const ANSWER_MS = 1_000;

/** Queries this machine, which must be free of faults. The run may inject only disk losses. */
export function watchSuccessors(machine: string): (run: RunSeen) => void {
  return ({ world, scheduler }) => {
    const seenAt = new Map<number, number>();
    const look = async (): Promise<void> => {
      const endpoint = world
        .targets()
        .find(({ name }) => name === machine)
        ?.endpoint();
      if (endpoint?.admin === undefined) return;
      const deadline = endpoint.clock.now() + ANSWER_MS;
      const stores = await endpoint.admin.stores({ deadline }).catch(() => []);
      for (const { id, name, state, address } of stores) {
        if (state === 'removed' && address !== '')
          violated(`Store ${id} of ${name} was removed, and speaks again`);
        const hasSuccessor = stores.some((other) => other.name === name && other.id > id);
        if (!hasSuccessor || state === 'removed') continue;
        const since = seenAt.get(id) ?? scheduler.now();
        seenAt.set(id, since);
        const forMs = scheduler.now() - since;
        if (forMs > REPAIR_MS_MAX)
          violated(`Store ${id} of ${name} is ${state} for ${Math.round(forMs)} ms`);
      }
    };
    const repeat = (): void => {
      scheduler.after(LOOK_MS, repeat);
      look().catch((error: unknown) => scheduler.fail(error));
    };
    repeat();
  };
}
