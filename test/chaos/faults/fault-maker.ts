// Injects faults. Each injection returns a function that lifts the fault.

import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { must, unreachable } from '../../../src/lib/kernel/assert.ts';
import type { PlainNodes } from '../../harness/plain-nodes.ts';
import { pause } from '../../harness/until.ts';
import { findMissingReplicas, SILENT_MS_MAX } from '../checks/full-replication.ts';
import { linesBetween } from '../network/network.ts';
import type { Lift, NodeKeeper } from '../node-keeper.ts';
import type { Surroundings } from '../surroundings.ts';
import { fill, free } from './disks.ts';
import type { Fault } from './fault.ts';
import { splitAt } from './split.ts';
import { transferLeaders } from './transfer.ts';

/** The function that lifts the fault, or the reason why the fault was skipped. */
export type Begun = { readonly lift: Lift } | { readonly skipped: string };

const NOTHING: Lift = async () => {};
/** Limits the message that explains why a wipe was skipped. */
const WOUND_LENGTH_MAX = 200;
const GOOD_LINE = { delayMs: 0, lossPercent: 0 };
const RIGHT_CLOCK = { jumpMs: 0, driftPpm: 0 };

export class FaultMaker {
  readonly #nodes: PlainNodes;
  readonly #keeper: NodeKeeper;
  readonly #surroundings: Surroundings;
  readonly #pickKey: () => string;
  #isWiping = false;

  constructor(parts: {
    readonly nodes: PlainNodes;
    readonly keeper: NodeKeeper;
    readonly surroundings: Surroundings;
    /** Returns a key to split at. */
    readonly pickKey: () => string;
  }) {
    this.#nodes = parts.nodes;
    this.#keeper = parts.keeper;
    this.#surroundings = parts.surroundings;
    this.#pickKey = parts.pickKey;
  }

  async begin(fault: Fault): Promise<Begun> {
    const { network } = this.#surroundings;
    switch (fault.kind) {
      case 'kill':
      case 'restart': {
        const how = { politely: fault.kind === 'restart' };
        return { lift: await all(fault.nodes, (node) => this.#keeper.takeDown(node, how)) };
      }
      case 'pause':
        return { lift: await all(fault.nodes, (node) => this.#keeper.freeze(node)) };
      case 'partition':
        await network.cut(linesBetween(fault));
        return { lift: () => network.cut([]) };
      case 'slow-line':
        await network.spoil(fault.nodes, fault.line);
        return { lift: () => network.spoil([], GOOD_LINE) };
      case 'full-disk':
        return { lift: await this.#fill(fault.node, fault.percent) };
      case 'slow-disk':
        return { lift: await all(fault.nodes, (node) => this.#slow(node, fault.syncMs)) };
      case 'wipe':
        return await this.#wipe(fault.node);
      case 'clock': {
        const preload = must(this.#surroundings.preload, 'Clocks can be set');
        return {
          lift: await all(fault.nodes, async (node) => {
            await preload.setClock(node, fault.error);
            return () => preload.setClock(node, RIGHT_CLOCK);
          }),
        };
      }
      case 'transfer':
        await transferLeaders(this.#nodes.urls(), fault);
        return { lift: NOTHING };
      case 'split':
        return await this.#split(fault.count);
      default:
        return unreachable(fault);
    }
  }

  /** Returns '' if every shard has three live replicas, according to the first node to respond. */
  async findMissingReplicas(): Promise<string> {
    let problem = 'no node responds';
    for (const url of this.#nodes.urls()) {
      try {
        return await findMissingReplicas(url);
      } catch (error) {
        problem = String(error);
      }
    }
    return problem;
  }

  async #split(count: number): Promise<Begun> {
    const keys = Array.from({ length: count }, this.#pickKey);
    const done = await Promise.all(keys.map((key) => splitAt(this.#nodes.urls(), key)));
    return done.includes(true) ? { lift: NOTHING } : { skipped: 'no node confirmed a split' };
  }

  async #fill(node: number, percent: number): Promise<Lift> {
    const directory = this.#nodes.dataDirectory(node);
    const forgive = this.#keeper.excuse(node);
    await fill(directory, percent);
    return async () => {
      await free(directory);
      await forgive();
    };
  }

  async #slow(node: number, syncMs: number): Promise<Lift> {
    const preload = must(this.#surroundings.preload, 'Disks can be slowed');
    await preload.slowSyncs(node, syncMs);
    return () => preload.slowSyncs(node, 0);
  }

  /** Wipes one disk at a time, and never while a replica is missing, to avoid losing data. */
  async #wipe(node: number): Promise<Begun> {
    if (this.#isWiping) return { skipped: 'another disk has just been lost' };
    this.#isWiping = true;
    const wound = await this.findMissingReplicas();
    if (wound !== '') {
      this.#isWiping = false;
      return { skipped: `not healthy: ${wound.slice(0, WOUND_LENGTH_MAX)}` };
    }
    const directory = this.#nodes.dataDirectory(node);
    const empty = async (): Promise<void> => {
      // Delete only the contents, because the directory may be a mount point.
      for (const name of await readdir(directory)) {
        await rm(join(directory, name), { recursive: true });
      }
    };
    const start = await this.#keeper.takeDown(node, { politely: false }, empty);
    const lift: Lift = async () => {
      await start();
      // Until then, the lost store may still appear to be live.
      await pause(2 * SILENT_MS_MAX);
      this.#isWiping = false;
    };
    return { lift };
  }
}

/** Injects a fault on each node, and returns a function that lifts all of them. */
async function all(
  nodes: readonly number[],
  begin: (node: number) => Promise<Lift>,
): Promise<Lift> {
  const lifts = await Promise.all(nodes.map(begin));
  return async () => {
    await Promise.all(lifts.map((lift) => lift()));
  };
}
