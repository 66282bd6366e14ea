// Runs the invariant workloads of `mkv verify` against a live cluster.

import type { Client } from '../../client/connect.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { fork } from '../../kernel/random.ts';
import {
  type InvariantOptions,
  type InvariantResult,
  runInvariant,
} from '../../verify/invariants/invariant-run.ts';
import type { InvariantName } from '../../verify/invariants/workload-names.ts';
import { CliError } from '../exit-codes.ts';
import type { Terminal } from '../output/terminal.ts';
import type { LiveNodes } from './live-nodes.ts';
import { SHARD_BORDERS } from './run-id.ts';

/** Without the splits the workloads still run, so a failure is only reported. */
export async function splitAtBorders(nodes: LiveNodes, terminal: Terminal): Promise<void> {
  try {
    for (const key of SHARD_BORDERS) await nodes.api().split(key);
  } catch (error) {
    if (!(error instanceof MatrixError || error instanceof CliError)) throw error;
    terminal.note(
      `The keys may all be in one shard, because a split failed (${CliError.from(error).message}). ` +
        `An administrator can run \`mkv shards split\` once with ${SHARD_BORDERS.join(' and ')}`,
    );
  }
}

/** Runs the workloads concurrently. `onEnd` is called whenever one of them ends. */
export function runInvariants(
  names: readonly InvariantName[],
  {
    kv,
    onEnd,
    ...options
  }: Omit<InvariantOptions, 'name' | 'stores'> & {
    readonly kv: Client;
    readonly onEnd: () => void;
  },
): Promise<readonly InvariantResult[]> {
  return Promise.all(
    names.map((name) =>
      runInvariant({ ...options, name, stores: [kv], random: fork(options.random) }).finally(onEnd),
    ),
  );
}
