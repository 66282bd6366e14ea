// What it costs to move, save and back up one keyspace, with the real `mkv`, `etcdctl` and etcd.
// Each size gets a new cluster. The disk needs ten times the data.

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { run } from '../../../test/compatibility/etcd/programs.ts';
import { MKV } from '../../../test/harness/local-cluster.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import type { Started } from '../../../test/harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../../test/harness/temporary-directory.ts';
import { pause } from '../../../test/harness/until.ts';
import { Progress } from '../../harness/progress.ts';
import { MEMBERS } from '../../systems/bench-system.ts';
import { createKeyspace, startMembers } from '../../systems/matrixkv.ts';
import { buildProgram, ENTRY_BYTES, fill, startLoneEtcd } from './lone-etcd.ts';
import { type Address, connect, PacedWriter, put } from './paced-writer.ts';
import { failureOf, type Meter, measureTask, type TaskCosts } from './task-meter.ts';

export interface MovePlan {
  readonly dataBytes: number;
  /** How long the continuous backup is observed. */
  readonly seconds: number;
}

/** The time from the last acknowledged put at the source to the first one at the target. */
type Move = TaskCosts & { readonly withoutWritesMs: number };

export interface SizeCosts {
  readonly dataBytes: number;
  readonly keys: number;
  readonly moveIn: Move;
  readonly etcdSnapshotMs: number;
  readonly snapshot: TaskCosts;
  readonly backup: TaskCosts;
  /** An upper bound on the age of the oldest acknowledged put that the location lacked. */
  readonly follow: TaskCosts & { readonly exposedMs: number };
  readonly moveOut: Move;
  readonly fileCopy: TaskCosts;
}

export interface MoveCosts {
  readonly tenth: SizeCosts;
  readonly full: SizeCosts;
}

interface Tools {
  readonly etcd: string;
  readonly etcdctl: string;
  readonly progress: Progress;
  readonly stop: AbortSignal;
}

interface Bench extends Tools, Meter {
  /** The keyspace `default`, which `etcdctl` reaches without a header. */
  readonly tenant: Address;
  readonly directory: string;
  readonly mkv: (...args: string[]) => string[];
}

export const PUTS_PER_SECOND = 200;
const STEPS_PER_SIZE = 7;
/** A move follows this long before its writer stops. */
const FOLLOWING_MS = 2000;

export async function measureMoves(plan: MovePlan, stop: AbortSignal): Promise<MoveCosts> {
  process.stderr.write('building etcd; the first time, that takes some minutes\n');
  const etcd = await buildProgram('go.etcd.io/etcd/server/v3');
  const etcdctl = await buildProgram('etcdctl');
  const tools = { etcd, etcdctl, progress: new Progress(2 * STEPS_PER_SIZE), stop };
  try {
    const tenth = await measureSize({ ...plan, dataBytes: plan.dataBytes / 10 }, tools);
    return { tenth, full: await measureSize(plan, tools) };
  } finally {
    tools.progress.close();
  }
}

async function measureSize(plan: MovePlan, tools: Tools): Promise<SizeCosts> {
  const nodes = await PlainNodes.prepare({ nodes: MEMBERS });
  const { pids, close } = await startMembers(nodes);
  const directory = await makeDirectory();
  try {
    await createKeyspace(nodes, 'quiet');
    const url = nodes.url(0);
    const cluster = ['--endpoint', nodes.urls().join(), '--timeout=60s'];
    const mkv = (...args: string[]): string[] => [process.execPath, MKV, ...cluster, ...args];
    const addresses = { tenant: { url }, neighbor: { url, keyspace: 'quiet' } };
    return await measureTasks(plan, { ...tools, ...addresses, pids, directory, mkv });
  } finally {
    await close();
    await removeDirectory(directory);
  }
}

async function measureTasks({ dataBytes, seconds }: MovePlan, bench: Bench): Promise<SizeCosts> {
  const { progress, directory, mkv } = bench;
  const keys = Math.round(dataBytes / ENTRY_BYTES);
  const entry = await measureEntry(keys, bench);
  progress.step('saving a snapshot of the keyspace');
  const file = join(directory, 'keyspace.db');
  const snapshot = await measureTask(bench, saveCommand(bench, bench.tenant, file));
  progress.step('creating a backup');
  const location = join(directory, 'backups');
  const create = ['backup', 'create', location, '--keyspace=default', '--rate=unlimited'];
  const backup = await measureTask(bench, mkv(...create));
  await rm(location, { recursive: true });
  progress.step('running a continuous backup');
  const follow = await measureFollowing({ location, seconds }, bench);
  progress.step('moving the keyspace to an etcd');
  const moveOut = await measureExit(bench);
  progress.step('loading the snapshot into a keyspace');
  const fileCopy = await measureTask(
    bench,
    mkv('keyspace', 'copy', 'loaded', '--from', file, '--quota=8GiB'),
  );
  return { dataBytes, keys, ...entry, snapshot, backup, follow, moveOut, fileCopy };
}

async function measureEntry(
  keys: number,
  bench: Bench,
): Promise<Pick<SizeCosts, 'moveIn' | 'etcdSnapshotMs'>> {
  bench.progress.step(`writing ${keys} keys to an etcd, and saving its snapshot`);
  await using etcd = await startLoneEtcd(bench.etcd);
  await fill(etcd, keys, bench.stop);
  const file = join(bench.directory, 'etcd.db');
  const { durationMs: etcdSnapshotMs } = await measureTask(bench, saveCommand(bench, etcd, file));
  await rm(file);
  bench.progress.step('moving the etcd to a keyspace');
  const moveIn = await measureMove(bench, {
    source: etcd,
    target: bench.tenant,
    args: ['--from', etcd.url, '--quota=8GiB'],
    stopWrites: async (writer, move) => {
      await writer.stop();
      move.type('stopped\n');
    },
  });
  return { moveIn, etcdSnapshotMs };
}

async function measureExit(bench: Bench): Promise<Move> {
  await using etcd = await startLoneEtcd(bench.etcd);
  return await measureMove(bench, {
    source: bench.tenant,
    target: etcd,
    args: ['--to', etcd.url, '--allow-lower-revision'],
    stopWrites: () => run(bench.mkv('keyspace', 'set', 'default', '--read-only')),
  });
}

async function measureMove(
  bench: Bench,
  move: {
    readonly source: Address;
    readonly target: Address;
    readonly args: readonly string[];
    stopWrites(writer: PacedWriter, move: Started): Promise<unknown>;
  },
): Promise<Move> {
  await using writer = new PacedWriter(move.source, PUTS_PER_SECOND);
  let withoutWritesMs = Number.NaN;
  const command = bench.mkv('keyspace', 'copy', 'default', ...move.args, '--follow');
  const costs = await measureTask(bench, command, async (program) => {
    await untilPrinted(program, 'Ready');
    await pause(FOLLOWING_MS);
    await move.stopWrites(writer, program);
    await untilPrinted(program, 'OK, copied');
    using client = connect(move.target);
    await put(client);
    const last = writer.puts.findLast(({ revision }) => revision > 0);
    withoutWritesMs = performance.now() - (last?.endedAt ?? Number.NaN);
  });
  return { ...costs, withoutWritesMs };
}

async function measureFollowing(
  { location, seconds }: { readonly location: string; readonly seconds: number },
  bench: Bench,
): Promise<SizeCosts['follow']> {
  await using writer = new PacedWriter(bench.tenant, PUTS_PER_SECOND);
  const readCovered = async (): Promise<number> => {
    const listed = await run(bench.mkv('backup', 'list', location, '-o', 'json')).catch(() => '');
    return Number(/"toRevision": (\d+)/.exec(listed)?.[1] ?? 0);
  };
  let exposedMs = 0;
  const command = bench.mkv('backup', 'follow', location, '--keyspace=default', '--rate=unlimited');
  const costs = await measureTask(bench, command, async (program) => {
    // It begins with a full backup, and then catches up with the puts that were made meanwhile.
    let [covered, base] = [0, 0];
    while (covered === base) {
      if (!program.isRunning()) throw failureOf(program);
      await pause(1000);
      covered = await readCovered();
      base ||= covered;
    }
    for (const end = performance.now() + seconds * 1000; performance.now() < end;) {
      const known = covered;
      // Until this listing has ended, the location may have had no more than the previous one.
      covered = await readCovered();
      const oldest = writer.puts.find(({ revision }) => revision > known);
      exposedMs = Math.max(exposedMs, performance.now() - (oldest?.endedAt ?? performance.now()));
    }
    program.signal('SIGTERM');
  });
  return { ...costs, exposedMs };
}

function saveCommand({ etcdctl }: Tools, { url }: Address, file: string): string[] {
  return [etcdctl, `--endpoints=${url}`, 'snapshot', 'save', file];
}

async function untilPrinted(program: Started, text: string): Promise<void> {
  while (!program.output().includes(text)) {
    if (!program.isRunning()) throw failureOf(program);
    await pause(10);
  }
}
