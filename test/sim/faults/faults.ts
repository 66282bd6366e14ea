// What can go wrong in a run, as data: a plan can be printed, and a failing one can be cut down.

import { unreachable } from '../../../src/kernel/assert.ts';
import type { RecordKind } from './record-kinds.ts';

/** What a machine may be at the moment when a fault comes. */
export type Role =
  | 'prophet-leader'
  | 'shard-leader'
  | 'busiest-leader'
  /** Stores what the busiest leader sends. */
  | 'follower';

/** What a machine may be seen doing some time after that: the fault lies in wait for it. */
export type Sight =
  /** Asks its followers to confirm a read round. */
  | 'reader'
  | 'snapshot-sender'
  | 'snapshot-receiver'
  /** Speaks for a shard that nobody has heard of: it has just applied a split. */
  | 'splitter';

/** A machine by its name, or by what it is or does. */
export type Aim = string | { readonly role: Role } | { readonly next: Sight };

export type Fault =
  // ---- processes -------------------------------------------------------------------------------
  | { readonly type: 'crash'; readonly node: Aim; readonly downMs: number }
  /** A crash in the middle of the next write, which may be lost. */
  | { readonly type: 'crash-in-write'; readonly node: Aim; readonly downMs: number }
  /** The power fails: every machine dies in the middle of its next write. */
  | { readonly type: 'blackout'; readonly downMs: number }
  /** The same for the members of Prophet only. */
  | { readonly type: 'prophet-blackout'; readonly downMs: number }
  /** The process is asked to end, as by SIGTERM, and may take its time. */
  | { readonly type: 'stop'; readonly node: Aim; readonly downMs: number }
  /** All nodes, one after the other, are stopped and started again with another release. */
  | { readonly type: 'upgrade'; readonly downMs: number }
  /** The process stands still, as after SIGSTOP, and goes on. */
  | { readonly type: 'pause'; readonly node: Aim; readonly forMs: number }
  /** Its wall clock is set, forward or back. */
  | { readonly type: 'set-clock'; readonly node: Aim; readonly byMs: number }
  // ---- disks -----------------------------------------------------------------------------------
  /** The machine is gone for good, with its disk. */
  | { readonly type: 'lose'; readonly node: Aim }
  /** The machine comes back under its name with an empty disk. */
  | {
      readonly type: 'wipe';
      readonly node: Aim;
      readonly downMs: number;
      /** So much later the old disk is put in again. Never when left out. */
      readonly returnsMs?: number;
    }
  /** The disk as it is now comes back in place of what it has become since. */
  | { readonly type: 'put-back'; readonly node: Aim }
  | { readonly type: 'stall-disk'; readonly node: Aim; readonly forMs: number }
  | {
      readonly type: 'slow-disk';
      readonly node: Aim;
      readonly factor: number;
      readonly forMs: number;
    }
  /** Others take so much of the volume; at 100 no write succeeds. */
  | {
      readonly type: 'fill-disk';
      readonly node: Aim;
      readonly percent: number;
      readonly forMs: number;
    }
  /** One write fails, and the disk may have it all the same. */
  | { readonly type: 'fail-write'; readonly node: Aim }
  /** Some reads fail. */
  | { readonly type: 'fail-reads'; readonly node: Aim; readonly forMs: number }
  /** A bit of one stored record is turned over: of any kind, or of one of these. */
  | {
      readonly type: 'flip-bit';
      readonly node: Aim;
      readonly records?: readonly RecordKind[];
    }
  // ---- network ---------------------------------------------------------------------------------
  /** These nodes and the others no longer hear each other. */
  | { readonly type: 'partition'; readonly nodes: readonly string[]; readonly forMs: number }
  /**
   * A partition of one from all others: both ways, or it is only not heard, or only hears nothing.
   */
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
  /** All its connections are reset. */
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
