// Adds the time of a shard's clock to the commands that its leader proposes.

import { assert } from '../../kernel/assert.ts';
import type { KvMachine } from './state/kv-machine.ts';
import { withTimestamp } from './state/expiry/shard-clock.ts';
import type { Replica } from '../shard/replica.ts';

/** The replica must not belong to Prophet's group. */
export function machineOf({ machine }: Replica): KvMachine {
  assert(machine.type === 'data', "Prophet's group has no keys");
  return machine.machine;
}

/** Requires `hasAppliedOwnTerm`, because the clock continues from the last timestamp in the log. */
export function leaderTime(replica: Replica): number {
  assert(replica.hasAppliedOwnTerm, 'A leader read the clock before it had applied its log');
  return machineOf(replica).clock.leaderTime(replica.term);
}

export function withTime(replica: Replica, command: Uint8Array): Uint8Array {
  return withTimestamp(leaderTime(replica), command);
}
