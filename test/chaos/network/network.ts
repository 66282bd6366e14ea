// The links between the nodes of a run, which can be cut or degraded. There are two
// implementations: real links between network namespaces, and loopback TCP proxies in this process.
// Clients can always reach every node, so a partitioned node still receives requests and must not
// return wrong results.

import type { BadLine } from '../faults/fault.ts';

/** One direction of the link between two nodes. */
export interface Line {
  readonly from: number;
  readonly to: number;
}

/** A node's addresses, and how to start it so that it uses this network. */
export interface NetworkPlace {
  readonly host: string;
  readonly httpPort: number;
  readonly peerPort: number;
  readonly launcher: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

export interface Network {
  /** Describes the implementation to the user. */
  readonly description: string;
  readonly places: readonly NetworkPlace[];
  /** Blocks exactly these links, and restores any others that were cut. */
  cut(lines: readonly Line[]): Promise<void>;
  /** Degrades all links of exactly these nodes, and restores any others. */
  spoil(nodes: readonly number[], line: BadLine): Promise<void>;
  close(): Promise<void>;
}

/** Returns all links from one group to the other, and the reverse ones unless `isOneWay` is set. */
export function linesBetween(groups: {
  readonly from: readonly number[];
  readonly to: readonly number[];
  readonly isOneWay: boolean;
}): readonly Line[] {
  const there = groups.from.flatMap((from) => groups.to.map((to): Line => ({ from, to })));
  const back = there.map(({ from, to }): Line => ({ from: to, to: from }));
  return groups.isOneWay ? there : [...there, ...back];
}
