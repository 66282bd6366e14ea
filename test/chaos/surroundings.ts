// What a run can do to its nodes on this machine: cut their lines always, and fill disks, slow them
// and set clocks wrong where that is possible. What is not possible is left out, and said.

import { join } from 'node:path';
import type { Random } from '../../src/kernel/random.ts';
import type { NodePlace } from '../process/plain-nodes.ts';
import type { NodeLog } from './checks/log-review.ts';
import { mountSmallDisk, unmountSmallDisk } from './faults/disks.ts';
import type { FaultKind } from './faults/fault.ts';
import { Preload } from './faults/preload.ts';
import { NamespaceNetwork } from './network/namespace-network.ts';
import type { Network } from './network/network.ts';
import { ProxyNetwork } from './network/proxy-network.ts';

/** The other nodes share the disk of somebody's machine: how full it is says nothing about them. */
const SHARED_DISK_FLAGS = [
  ...['--disk-crowded-percent', '97'],
  ...['--disk-full-percent', '98'],
  ...['--disk-exhausted-percent', '99'],
  ...['--ballast', '0'],
];

/**
 * A node whose memory grows with its work, or while others are away, ends within the hour (lesson
 * 18).
 */
const HEAP_MEGABYTES = 512;

export interface SurroundingsOptions {
  readonly directory: string;
  readonly nodes: number;
  readonly random: Random;
  /** This process has a network of its own, for namespaces. */
  readonly ownsNetwork: boolean;
  /** This process has mounts of its own. */
  readonly ownsMounts: boolean;
}

export class Surroundings {
  readonly network: Network;
  readonly places: readonly NodePlace[];
  /** What the nodes write. */
  readonly logs: readonly NodeLog[];
  /** Nodes with a disk that can be filled. */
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
          // As in the local cluster: nodes that start again and again start in half the time.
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

  /** When no node runs any more. */
  async close(options: { readonly isKept: boolean }): Promise<void> {
    await this.network.close();
    await this.preload?.close();
    for (const node of this.small) {
      const place = this.places[node];
      if (place !== undefined) await unmountSmallDisk(place.dataDirectory, options.isKept);
    }
  }
}

/** Every second node has a small disk, so that both kinds of disks are there. */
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
