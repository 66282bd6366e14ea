// What every long-running part of the operator gets from its process.

import type { Clock } from '../../lib/kernel/clock.ts';
import type { Observer } from '../../lib/kernel/observer.ts';
import type { Random } from '../../lib/kernel/random.ts';

export interface ProcessPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
}
