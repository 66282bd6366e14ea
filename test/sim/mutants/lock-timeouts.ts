// While no node fails and no call is lost, every lock is released by its own transaction or by an
// older one. A timeout then means a deadlock, or a lock that nobody knows of.

import { violated } from '../invariants/violation.ts';
import type { RunSeen } from '../simulation.ts';

export function forbidLockTimeouts({ world }: RunSeen): void {
  world.watchCounters((name, labels) => {
    if (name === 'matrixkv_lock_aborts_total' && labels?.['reason'] === 'timeout') {
      violated('A lock timed out although nothing has failed');
    }
  });
}
