// Three nodes with a client, on which the benchmark runs `mkv` commands and measures them.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { type Client, connect } from '../../../src/client/connect.ts';
import { type JsonObject, parseObject } from '../../../src/lib/kernel/json-reader.ts';
import { MKV } from '../../../test/harness/local-cluster.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import { startProgram } from '../../../test/harness/started-processes.ts';
import { pause } from '../../../test/harness/until.ts';
import { readPeakBytes, resetPeakBytes } from '../../harness/process-usage.ts';
import { MEMBERS } from '../../systems/bench-system.ts';
import { startMembers } from '../../systems/matrixkv.ts';

export interface MeasuredCluster {
  readonly nodes: PlainNodes;
  readonly client: Client;
  /** Runs a command that accepts `--result-file`. Throws if it fails. */
  run(args: readonly string[]): Promise<CommandUsage & { readonly result: JsonObject }>;
}

export interface CommandUsage {
  /** From the start of the process to its exit. */
  readonly durationMs: number;
  /** The peak resident size of `mkv`, and of the largest node while it ran. */
  readonly commandBytesMax: number;
  readonly nodeBytesMax: number;
}

export interface ClusterOptions {
  readonly flags: readonly string[];
  /** For the commands' result files. */
  readonly directory: string;
  readonly stop: AbortSignal;
}

const POLL_MS = 20;

/** Deletes the cluster's data when `use` has ended. */
export async function withCluster<Result>(
  options: ClusterOptions,
  use: (cluster: MeasuredCluster) => Promise<Result>,
): Promise<Result> {
  const nodes = await PlainNodes.prepare({ nodes: MEMBERS, flags: options.flags });
  const { pids, close } = await startMembers(nodes);
  let client: Client | undefined;
  try {
    client = await connect({ endpoints: pids.map((_, index) => nodes.peerAddress(index)) });
    const endpoint = ['--endpoint', nodes.urls().join()];
    const run: MeasuredCluster['run'] = (args) =>
      measureCommand([...args, ...endpoint], { ...options, pids });
    return await use({ nodes, client, run });
  } finally {
    await client?.close();
    await close();
  }
}

async function measureCommand(
  args: readonly string[],
  { directory, pids, stop }: ClusterOptions & { readonly pids: readonly number[] },
): ReturnType<MeasuredCluster['run']> {
  const resultFile = join(directory, 'result.json');
  await Promise.all(pids.map(resetPeakBytes));
  const start = performance.now();
  const command = startProgram([MKV, ...args, '--result-file', resultFile]);
  let commandBytesMax = Number.NaN;
  while (command.isRunning()) {
    if (stop.aborted) command.signal('SIGKILL');
    // The kernel keeps the peak only until the process exits.
    const bytes = await readPeakBytes(command.pid).catch(() => Number.NaN);
    if (!Number.isNaN(bytes)) commandBytesMax = bytes;
    await Promise.race([pause(POLL_MS), command.ended]);
  }
  const durationMs = performance.now() - start;
  stop.throwIfAborted();
  if ((await command.ended).code !== 0) throw new Error(`mkv failed: ${command.output()}`);
  const nodeBytesMax = Math.max(...(await Promise.all(pids.map(readPeakBytes))));
  const result = parseObject(await readFile(resultFile, 'utf8'));
  return { durationMs, commandBytesMax, nodeBytesMax, result };
}
