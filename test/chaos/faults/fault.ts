// The external faults of a run, described as data that can be generated, printed and injected.

import { unreachable } from '../../../src/lib/kernel/assert.ts';
import { counted, formatDuration } from '../../../src/lib/kernel/quantity.ts';

/** The values of `--faults`. */
export const FAULT_KINDS = [
  'kill',
  'pause',
  'restart',
  'partition',
  'slow-line',
  'full-disk',
  'slow-disk',
  'wipe',
  'clock',
  'transfer',
  'split',
] as const;

export type FaultKind = (typeof FAULT_KINDS)[number];

/** Nodes are identified by index. `forMs` is the duration of the fault. */
export type Fault = { readonly forMs: number } & (
  | { readonly kind: 'kill' | 'pause' | 'restart'; readonly nodes: readonly number[] }
  /** Drops traffic from `from` to `to`, and also in reverse unless `isOneWay` is set. */
  | {
      readonly kind: 'partition';
      readonly from: readonly number[];
      readonly to: readonly number[];
      readonly isOneWay: boolean;
    }
  | { readonly kind: 'slow-line'; readonly nodes: readonly number[]; readonly line: BadLine }
  /** A foreign file fills the disk to `percent`. */
  | { readonly kind: 'full-disk'; readonly node: number; readonly percent: number }
  | { readonly kind: 'slow-disk'; readonly nodes: readonly number[]; readonly syncMs: number }
  /** The node restarts with an empty disk. */
  | { readonly kind: 'wipe'; readonly node: number }
  | { readonly kind: 'clock'; readonly nodes: readonly number[]; readonly error: ClockError }
  /** An administrator transfers the leadership of `count` shards, or of all, to a node. */
  | { readonly kind: 'transfer'; readonly node: number; readonly count: number | 'all' }
  /** An administrator splits shards at `count` keys that the invariant workloads are using. */
  | { readonly kind: 'split'; readonly count: number }
);

/** Applies to all links of a node, in both directions. */
export interface BadLine {
  readonly delayMs: number;
  readonly lossPercent: number;
}

/** Affects only the wall clock, because the other clocks cannot be set. */
export interface ClockError {
  readonly jumpMs: number;
  readonly driftPpm: number;
}

export function describeFault(fault: Fault): string {
  return `${describeWhat(fault)} for ${formatDuration(fault.forMs)}`;
}

function describeWhat(fault: Fault): string {
  switch (fault.kind) {
    case 'kill':
      return `kill -9 ${names(fault.nodes)}`;
    case 'pause':
      return `pause ${names(fault.nodes)}`;
    case 'restart':
      return `gracefully stop ${names(fault.nodes)}`;
    case 'partition':
      return `cut ${names(fault.from)} ${fault.isOneWay ? '->' : '|'} ${names(fault.to)}`;
    case 'slow-line':
      return `slow down the network of ${names(fault.nodes)}, ${fault.line.delayMs} ms, ${fault.line.lossPercent} % packet loss`;
    case 'full-disk':
      return `fill the disk of ${names([fault.node])} to ${fault.percent} %`;
    case 'slow-disk':
      return `slow down the disk of ${names(fault.nodes)}, ${formatDuration(fault.syncMs)} per fsync`;
    case 'wipe':
      return `wipe the disk of ${names([fault.node])}`;
    case 'clock': {
      const { jumpMs, driftPpm } = fault.error;
      return `skew the clock of ${names(fault.nodes)}, ${jumpMs} ms and ${driftPpm} ppm`;
    }
    case 'transfer':
      return `transfer leadership of ${fault.count === 'all' ? 'all' : fault.count} shards from ${names([fault.node])}`;
    case 'split':
      return `split at ${counted(fault.count, 'key')}`;
    default:
      return unreachable(fault);
  }
}

/** The label that groups a fault in the report: its kind and how many nodes it affects. */
export function labelOf(fault: Fault, nodes: number): string {
  switch (fault.kind) {
    case 'kill':
    case 'pause':
    case 'restart':
    case 'slow-disk':
    case 'slow-line':
    case 'clock': {
      const count = fault.nodes.length;
      return `${fault.kind}, ${count === nodes ? 'all nodes' : count === 1 ? '1 node' : 'several'}`;
    }
    case 'partition':
      return `${fault.kind}, ${fault.isOneWay ? 'one way' : 'both ways'}`;
    case 'full-disk':
    case 'wipe':
    case 'transfer':
    case 'split':
      return fault.kind;
    default:
      return unreachable(fault);
  }
}

function names(nodes: readonly number[]): string {
  return nodes.map((node) => `node${node}`).join('+');
}
