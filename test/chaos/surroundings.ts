// The fault injection that this machine supports. Partitions always work; full disks, slow disks
// and clock errors depend on the machine. Unsupported faults are skipped and reported.

import { join } from 'node:path';
import type { Random } from '../../src/lib/kernel/random.ts';
import type { NodePlace } from '../harness/plain-nodes.ts';
import type { NodeLog } from './checks/log-review.ts';
import { mountSmallDisk, unmountSmallDisk } from './faults/disks.ts';
import type { FaultKind } from './faults/fault.ts';
import { Preload } from './faults/preload.ts';
import { NamespaceNetwork } from './network/namespace-network.ts';
import type { Network } from './network/network.ts';
import { ProxyNetwork } from './network/proxy-network.ts';

/** Nodes without a tmpfs share the host's disk, whose usage is unrelated to the run. */
const SHARED_DISK_FLAGS = [
  '--disk-crowded-percent',
  '97',
  '--disk-full-percent',
  '98',
  '--disk-exhausted-percent',
  '99',
  '--ballast',
  '0',
];

/**
 * With this heap, a node crashes within an hour if its memory grows with its load or while peers
 * are down (lesson 18).
 */
const HEAP_MEGABYTES = 512;

export interface SurroundingsOptions {
  readonly directory: string;
  readonly nodes: number;
  readonly random: Random;
  /** This process has its own network namespace, in which it can create more. */
  readonly ownsNetwork: boolean;
  /** This process has its own mount namespace. */
  readonly ownsMounts: boolean;
}

export class Surroundings {
  readonly network: Network;
  readonly places: readonly NodePlace[];
  /** The log files of the nodes. */
  readonly logs: readonly NodeLog[];
  /** The nodes whose disk can be filled. */
  readonly small: readonly number[];
  readonly preload: Preload | undefined;
  readonly leftOut: ReadonlyMap<FaultKind, string>;

  private constructor(parts: Omit<Surroundings, 'close'>) {
    this.network = parts.network;
    this.places = parts.places;
    this.logs = parts.logs;
    this.small = parts.small;
    this.preload = parts.preload;
    this.leftOut = parts.leftOut;
  }

  static async open(options: SurroundingsOptions): Promise<Surroundings> {
    const { directory, nodes, random } = options;
    const network = options.ownsNetwork
      ? await NamespaceNetwork.open(nodes)
      : await ProxyNetwork.open(nodes, random);
    const leftOut = new Map<FaultKind, string>();
    const preloaded = await Preload.make(directory, nodes);
    const { preload } = preloaded;
    if (preload === undefined) {
      leftOut.set('slow-disk', preloaded.reason).set('clock', preloaded.reason);
    }
    const disks = await mountDisks(options);
    if (disks.problem !== '') leftOut.set('full-disk', disks.problem);
    const places = network.places.map(({ launcher, environment, ...place }, node) => ({
      ...place,
      dataDirectory: diskOf(directory, node),
      flags: disks.small.includes(node) ? [] : SHARED_DISK_FLAGS,
      start: {
        launcher,
        heapMegabytes: HEAP_MEGABYTES,
        environment: {
          // As in the local cluster, the compile cache halves the time of a restart.
          NODE_COMPILE_CACHE: join(directory, 'compile-cache'),
          ...environment,
          ...preload?.environment(node),
        },
        outputFile: logOf(directory, node),
        isDetached: true,
      },
    }));
    const logs = places.map((_, node) => ({ node: `node${node}`, path: logOf(directory, node) }));
    return new Surroundings({ network, places, logs, small: disks.small, preload, leftOut });
  }

  /** Call this only after all nodes have stopped. */
  async close(options: { readonly isKept: boolean }): Promise<void> {
    await this.network.close();
    await this.preload?.close();
    for (const node of this.small) {
      const place = this.places[node];
      if (place !== undefined) await unmountSmallDisk(place.dataDirectory, options.isKept);
    }
  }
}

/** Every second node gets a small disk, so that a run covers both kinds of disk. */
async function mountDisks({
  directory,
  nodes,
  ownsMounts,
}: SurroundingsOptions): Promise<{ readonly small: readonly number[]; readonly problem: string }> {
  if (!ownsMounts) return { small: [], problem: 'no private mount namespace' };
  const small: number[] = [];
  for (let node = 1; node < nodes; node += 2) {
    const problem = await mountSmallDisk(diskOf(directory, node));
    if (problem !== '') return { small, problem };
    small.push(node);
  }
  return { small, problem: '' };
}

function logOf(directory: string, node: number): string {
  return join(directory, `node${node}.log`);
}

function diskOf(directory: string, node: number): string {
  return join(directory, `node${node}`);
}
