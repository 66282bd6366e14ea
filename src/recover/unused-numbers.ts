// Chooses ids, epochs and versions that no node has used, including the lost nodes.

import { versionFloorAt } from '../lib/api/kv/version-floor.ts';
import { plansBehind } from '../lib/kernel/cluster/cluster-lineage.ts';
import type { Epoch, ShardMeta } from '../node/core/shard/model/shard-meta.ts';
import type { NodeReport, ProphetReport } from './node-report.ts';

/** Skips the ids that lost Prophet members may have allocated without any survivor's knowledge. */
const ID_JUMP = 10_000;
/** One second's growth of the version floor. A counter this close did not follow the clock. */
const CLOSE_TO_FLOOR = 2 ** 22;
/** More writes than the survivors of a shard can have missed. */
const LOST_WRITES_MAX = 2 ** 40;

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

/** The first version after the recovery: the version floor at `now`, or above a high counter. */
export function firstVersionOf(reports: readonly NodeReport[], now: number): number {
  let highest = 0;
  let recoveries = 0;
  for (const { clusterId, replicas } of reports) {
    recoveries = Math.max(recoveries, plansBehind(clusterId));
    for (const { lastVersion } of replicas) highest = Math.max(highest, lastVersion);
  }
  const floor = versionFloorAt(now);
  const first = aboveLostWrites({ lastVersion: highest, floor });
  // An idle shard reports the same counter to every recovery, but each must skip further.
  return first === floor ? floor : first + recoveries * LOST_WRITES_MAX;
}

/**
 * The floor covers the lost writes only if the counter is below it. A counter can be ahead after a
 * wrong clock, `--versions-above`, or recoveries by an older release.
 */
export function aboveLostWrites(versions: {
  readonly lastVersion: number;
  readonly floor: number;
}): number {
  const { lastVersion, floor } = versions;
  return lastVersion + CLOSE_TO_FLOOR <= floor ? floor : lastVersion + LOST_WRITES_MAX;
}

function* metasIn(reports: readonly NodeReport[]): Iterable<ShardMeta> {
  for (const { replicas } of reports) {
    for (const { meta, settled, created } of replicas) yield* [meta, settled, ...created];
  }
}
