// Chooses ids, epochs and versions that no node has used, including the lost nodes.

import { plansBehind } from '../kernel/cluster-lineage.ts';
import type { Epoch, ShardMeta } from '../node/shard/model/shard-meta.ts';
import type { NodeReport, ProphetReport } from './node-report.ts';

/** Skips the ids that lost Prophet members may have allocated without any survivor's knowledge. */
const ID_JUMP = 10_000;
/** More writes than a shard can receive between two recoveries. Allows for 255 recoveries. */
const VERSIONS_PER_RECOVERY = 2 ** 45;

export class UnusedNumbers {
  /** Higher than any reported epoch. */
  readonly epoch: Epoch;
  #nextId: number;

  constructor(reports: readonly NodeReport[], prophet: ProphetReport) {
    let highestId = prophet.nextId;
    let generation = 0;
    let confVersion = 0;
    for (const { storeId } of reports) highestId = Math.max(highestId, storeId);
    for (const { id, replicas, epoch } of [...metasIn(reports), ...prophet.shards]) {
      highestId = Math.max(highestId, id, ...replicas.map(({ replicaId }) => replicaId));
      generation = Math.max(generation, epoch.generation);
      confVersion = Math.max(confVersion, epoch.confVersion);
    }
    this.epoch = { generation: generation + 1, confVersion: confVersion + 1 };
    this.#nextId = highestId + ID_JUMP;
  }

  get nextId(): number {
    return this.#nextId;
  }

  /** Allocates `count` consecutive ids and returns the first. */
  takeIds(count: number): number {
    const first = this.#nextId;
    this.#nextId += count;
    return first;
  }
}

/** The first value version of the recovered cluster with this id. */
export function firstVersionOf(clusterId: string): number {
  return plansBehind(clusterId) * VERSIONS_PER_RECOVERY;
}

function* metasIn(reports: readonly NodeReport[]): Iterable<ShardMeta> {
  for (const { replicas } of reports) {
    for (const { meta, settled, created } of replicas) yield* [meta, settled, ...created];
  }
}
