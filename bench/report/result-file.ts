// The result file that `--output json` writes.

import type { Machine } from '../harness/machine.ts';
import type { Adaptation } from '../modes/adapt/adaptation.ts';
import type { BackupCosts } from '../modes/backup/backup-costs.ts';
import type { FollowCosts } from '../modes/backup/follow-costs.ts';
import type { Measurement } from '../modes/compare/comparison.ts';
import type { CounterRound } from '../modes/counter/counter-run.ts';
import type { GrowthStage } from '../modes/grow/growth.ts';
import type { KeyspaceCosts } from '../modes/keyspaces/keyspace-run.ts';
import type { KubernetesRound } from '../modes/kubernetes/kubernetes-run.ts';
import type { MoveCosts } from '../modes/move/move-run.ts';
import type { OperationCosts } from '../modes/operations/operation-run.ts';
import type { ProphetLoad } from '../modes/prophet/prophet-load.ts';
import type { QueueStage } from '../modes/queue/queue-run.ts';
import type { Recovery } from '../modes/recover/recovery.ts';
import type { Slice } from '../modes/scale-out/scale-out-run.ts';
import type { ScenarioMeasurement } from '../modes/scenarios/scenario-run.ts';
import type { IdleShards } from '../modes/shards/many-shards.ts';
import type { TenantCosts } from '../modes/tenants/tenant-run.ts';
import type { BenchOptions } from '../options.ts';

/** Increment this when older readers would misinterpret a result. */
const RESULT_FORMAT = 1;

export interface Result {
  readonly startedAt: string;
  readonly machine: Machine;
  readonly options: BenchOptions;
  /** The versions of the measured systems, by name. */
  readonly versions: Readonly<Record<string, string>>;
  readonly measurements?: readonly Measurement[];
  readonly recovery?: Recovery;
  readonly backupCosts?: BackupCosts;
  readonly followCosts?: FollowCosts;
  readonly growth?: readonly GrowthStage[];
  readonly idleShards?: IdleShards;
  readonly queue?: readonly QueueStage[];
  readonly counter?: readonly CounterRound[];
  readonly keyspaces?: KeyspaceCosts;
  readonly operations?: OperationCosts;
  readonly tenants?: TenantCosts;
  readonly moves?: MoveCosts;
  readonly kubernetes?: readonly KubernetesRound[];
  readonly slices?: readonly Slice[];
  readonly adaptation?: Adaptation;
  readonly prophetLoads?: readonly ProphetLoad[];
  readonly scenarios?: readonly ScenarioMeasurement[];
}

export function writeResult(result: Result): string {
  return `${JSON.stringify({ format: RESULT_FORMAT, ...result }, undefined, 2)}\n`;
}

export function readResult(text: string): Result {
  // NaN marks a value that is unavailable. JSON has no NaN, so it is written as null.
  const result = JSON.parse(text, (_, value: unknown) => (value === null ? Number.NaN : value));
  if (result?.format !== RESULT_FORMAT) {
    throw new Error(`The file is not a result in format ${RESULT_FORMAT} of \`npm run bench\``);
  }
  return result as Result;
}
