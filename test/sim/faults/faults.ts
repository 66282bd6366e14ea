// The faults of a run as plain data, so that a plan can be printed and shrunk.

import { unreachable } from '../../../src/lib/kernel/assert.ts';
import type { LongTurns } from '../world/long-turns.ts';
import type { RecordKind } from './record-kinds.ts';

/** Selects a machine by its role at the time of the fault. */
export type Role =
  | 'prophet-leader'
  | 'shard-leader'
  | 'busiest-leader'
  /** A follower of the busiest leader. */
  | 'follower';

/** A trigger: the fault waits for the next machine that performs this action. */
export type Sight =
  /** Asks its followers to confirm a read round. */
  | 'reader'
  | 'snapshot-sender'
  | 'snapshot-receiver'
  /** Sends a message for a previously unseen shard, so it has just applied a split. */
  | 'splitter';

/** Selects a machine by name, by role or by trigger. */
export type Aim = string | { readonly role: Role } | { readonly next: Sight };

export type Fault =
  // ---- processes -------------------------------------------------------------------------------
  | { readonly type: 'crash'; readonly node: Aim; readonly downMs: number }
  /** A crash in the middle of the next write, which may be lost. */
  | { readonly type: 'crash-in-write'; readonly node: Aim; readonly downMs: number }
  /** A power failure: every machine crashes during its next write. */
  | { readonly type: 'blackout'; readonly downMs: number }
  /** The same for the members of Prophet only. */
  | { readonly type: 'prophet-blackout'; readonly downMs: number }
  /** A graceful shutdown, as on SIGTERM. */
  | { readonly type: 'stop'; readonly node: Aim; readonly downMs: number }
  /** A rolling restart of all nodes with another release. */
  | { readonly type: 'upgrade'; readonly downMs: number }
  /** The process is suspended, as by SIGSTOP, and later resumes. */
  | { readonly type: 'pause'; readonly node: Aim; readonly forMs: number }
  /** Other work makes the turns of the event loop long, on one node or else on all. */
  | ({ readonly type: 'long-turns'; readonly node: Aim; readonly forMs: number } & LongTurns)
  | ({ readonly type: 'long-turns-everywhere'; readonly forMs: number } & LongTurns)
  /** The wall clock jumps forward or back. */
  | { readonly type: 'set-clock'; readonly node: Aim; readonly byMs: number }
  // ---- disks -----------------------------------------------------------------------------------
  /** The machine and its disk are lost permanently. */
  | { readonly type: 'lose'; readonly node: Aim }
  /** The machine comes back under its name with an empty disk. */
  | {
      readonly type: 'wipe';
      readonly node: Aim;
      readonly downMs: number;
      /** The delay after which the old disk returns. By default it never does. */
      readonly returnsMs?: number;
    }
  /** The disk is later rolled back to its current state. */
  | { readonly type: 'put-back'; readonly node: Aim }
  | { readonly type: 'stall-disk'; readonly node: Aim; readonly forMs: number }
  | {
      readonly type: 'slow-disk';
      readonly node: Aim;
      readonly factor: number;
      readonly forMs: number;
    }
  /** Other data fills this percentage of the volume. At 100, every write fails. */
  | {
      readonly type: 'fill-disk';
      readonly node: Aim;
      readonly percent: number;
      readonly forMs: number;
    }
  /** One write fails, but may still reach the disk. */
  | { readonly type: 'fail-write'; readonly node: Aim }
  /** Some reads fail. */
  | { readonly type: 'fail-reads'; readonly node: Aim; readonly forMs: number }
  /** Flips a bit in one stored record, optionally limited to the given kinds. */
  | {
      readonly type: 'flip-bit';
      readonly node: Aim;
      readonly records?: readonly RecordKind[];
    }
  // ---- network ---------------------------------------------------------------------------------
  /** Partitions these nodes from the others. */
  | { readonly type: 'partition'; readonly nodes: readonly string[]; readonly forMs: number }
  /** Partitions one node from all others: both ways, outgoing only, or incoming only. */
  | { readonly type: 'isolate'; readonly node: Aim; readonly forMs: number }
  | { readonly type: 'mute'; readonly node: Aim; readonly forMs: number }
  | { readonly type: 'deafen'; readonly node: Aim; readonly forMs: number }
  | {
      readonly type: 'one-way';
      readonly from: string;
      readonly to: string;
      readonly forMs: number;
    }
  | { readonly type: 'clog'; readonly from: string; readonly to: string; readonly forMs: number }
  /** Resets all connections of the node. */
  | { readonly type: 'disconnect'; readonly node: Aim };

export type FaultKind = Fault['type'];

export interface PlannedFault {
  readonly atMs: number;
  readonly fault: Fault;
}

export function describeFault(fault: Fault): string {
  switch (fault.type) {
    case 'crash':
    case 'crash-in-write':
    case 'stop':
      return `${fault.type} ${describeAim(fault.node)} for ${fault.downMs} ms`;
    case 'wipe': {
      const returns = fault.returnsMs === undefined ? '' : `, old disk after ${fault.returnsMs} ms`;
      return `wipe ${describeAim(fault.node)} for ${fault.downMs} ms${returns}`;
    }
    case 'blackout':
    case 'prophet-blackout':
    case 'upgrade':
      return `${fault.type} for ${fault.downMs} ms`;
    case 'lose':
    case 'put-back':
    case 'fail-write':
    case 'disconnect':
      return `${fault.type} ${describeAim(fault.node)}`;
    case 'flip-bit':
      return `flip-bit ${describeAim(fault.node)} ${fault.records?.join(' or ') ?? ''}`.trimEnd();
    case 'set-clock':
      return `set-clock ${describeAim(fault.node)} by ${fault.byMs} ms`;
    case 'pause':
    case 'stall-disk':
    case 'fail-reads':
    case 'isolate':
    case 'mute':
    case 'deafen':
      return `${fault.type} ${describeAim(fault.node)} for ${fault.forMs} ms`;
    case 'long-turns':
    case 'long-turns-everywhere': {
      const where = 'node' in fault ? describeAim(fault.node) : 'all';
      const turns = `${fault.turnMs} ms with ${fault.shortTurns} short ones between`;
      return `long-turns ${where} of ${turns} for ${fault.forMs} ms`;
    }
    case 'slow-disk':
      return `slow-disk ${describeAim(fault.node)} ${fault.factor} times for ${fault.forMs} ms`;
    case 'fill-disk':
      return `fill-disk ${describeAim(fault.node)} to ${fault.percent} % for ${fault.forMs} ms`;
    case 'partition':
      return `partition [${fault.nodes.join(' ')}] for ${fault.forMs} ms`;
    case 'one-way':
    case 'clog':
      return `${fault.type} ${fault.from} > ${fault.to} for ${fault.forMs} ms`;
    default:
      return unreachable(fault);
  }
}

function describeAim(aim: Aim): string {
  if (typeof aim === 'string') return aim;
  return 'role' in aim ? `the ${aim.role}` : `the next ${aim.next}`;
}
