// The lines between the nodes of a run, which can be cut and made bad. Two kinds: real ones between
// network namespaces, and TCP connections over loopback that pass through this process. Clients
// reach every node at any time: whoever is cut off from its peers is asked all the same, and must
// not lie.

import type { BadLine } from '../faults/fault.ts';

/** One direction between two nodes. */
export interface Line {
  readonly from: number;
  readonly to: number;
}

/** Where a node listens, and how its program is started so that its lines are these. */
export interface NetworkPlace {
  readonly host: string;
  readonly httpPort: number;
  readonly peerPort: number;
  readonly launcher: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

export interface Network {
  /** What it is made of, for people. */
  readonly description: string;
  readonly places: readonly NetworkPlace[];
  /** From now on nothing passes these lines, in place of those that were cut before. */
  cut(lines: readonly Line[]): Promise<void>;
  /** From now on all lines of these nodes are bad, in place of those that were before. */
  spoil(nodes: readonly number[], line: BadLine): Promise<void>;
  close(): Promise<void>;
}

/** All lines from the ones to the others, or between them. */
export function linesBetween(groups: {
  readonly from: readonly number[];
  readonly to: readonly number[];
  readonly isOneWay: boolean;
}): readonly Line[] {
  const there = groups.from.flatMap((from) => groups.to.map((to): Line => ({ from, to })));
  const back = there.map(({ from, to }): Line => ({ from: to, to: from }));
  return groups.isOneWay ? there : [...there, ...back];
}
