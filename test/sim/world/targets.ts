// A node as those see it who call it.

import type { Clock } from '../../../src/kernel/clock.ts';
import type { AdminService, KvService } from '../../../src/node/routing/services.ts';

export interface Target {
  readonly name: string;
  /** True once the machine is gone for good. */
  isLost(): boolean;
  /** Undefined while the process is down: nobody answers. */
  endpoint(): Endpoint | undefined;
}

export interface Endpoint {
  readonly kv: KvService;
  readonly admin: AdminService | undefined;
  /** Deadlines are moments on the clock of the node that is called. */
  readonly clock: Clock;
}
