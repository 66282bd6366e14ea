// The JSON input and output of a scenario's load generator. MatrixKV's generator is main.ts, and
// etcd's is bench/systems/etcd-programs/scenarios.go. Both print their figures as the last line.

/** The defaults. `size` counts clients, watchers, keys and watchers, in this order. */
export const SCENARIOS = {
  txn: { size: 64, shards: 2, seconds: 10 },
  watch: { size: 1_000, shards: 1, seconds: 20 },
  expiry: { size: 100_000, shards: 1, seconds: 30 },
  // The client renews an idle poll once in that time.
  'idle-watch': { size: 10_000, shards: 100, seconds: 45 },
} as const;

export type ScenarioName = keyof typeof SCENARIOS;

export function isScenario(name: string): name is ScenarioName {
  return Object.hasOwn(SCENARIOS, name);
}

export interface Scenario {
  readonly name: ScenarioName;
  readonly size: number;
  /** The keys are distributed evenly over this many shards. etcd has no shards. */
  readonly shards: number;
  /** The duration of the measurement. For `expiry`, the TTL of the first keys. */
  readonly seconds: number;
}

export interface ScenarioPlan extends Scenario {
  readonly endpoints: readonly string[];
}

/** The names are the column headings. */
export type ScenarioFigures = Readonly<Record<string, number>>;
