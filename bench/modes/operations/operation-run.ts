// Times each operation of the etcd API on a keyspace and on etcd, with the same client and data.

import { formatTable } from '../../../src/cli/output/table.ts';
import { call } from '../../../test/harness/http-calls.ts';
import { MKV } from '../../../test/harness/local-cluster.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import { startCommand } from '../../../test/harness/started-processes.ts';
import { until } from '../../../test/harness/until.ts';
import { Progress } from '../../harness/progress.ts';
import { MEMBERS, type RunningSystem } from '../../systems/bench-system.ts';
import type { BuiltEtcd } from '../../systems/etcd.ts';
import { startKeyspace } from '../../systems/matrixkv.ts';
import { median } from '../compare/figures.ts';
import { formatNumber } from '../compare/summary.ts';
import { buildProgram, ENTRY_BYTES } from '../move/lone-etcd.ts';

export interface OperationsPlan {
  readonly dataBytes: number;
}

/** Of one call. With several clients, `ms` is the time between two calls. */
export interface Cost {
  readonly ms: number;
  /** Of all servers. NaN if it was not measured. */
  readonly cpuMs: number;
}

export type OperationCosts = Readonly<Record<'ours' | 'etcd', Readonly<Record<string, Cost>>>>;

interface Subject extends RunningSystem {
  /** The command line of its own CLI for `get` or `put`. */
  command(args: readonly string[]): readonly string[];
  restartLast(): Promise<unknown>;
}

/** The operations of bench/systems/etcd-programs/operations.go, in the order in which they run. */
const OPERATIONS = {
  fill: 'write all keys, 128 in a transaction',
  count: 'count all keys',
  'keys-only': '10,000 keys without values',
  range: '10,000 keys in one response',
  descending: 'the last 500 of 10,000 keys',
  sorted: 'the newest of 10,000 keys',
  'sorted-by-value': '10 of 1,000 keys by value',
  historical: '500 keys at an old revision',
  'txn-gets': 'transaction of 128 gets',
  'txn-puts': 'transaction of 128 puts',
  'large-put': 'put of 1 MiB',
  'large-get': 'get of 1 MiB',
  'put-previous': 'put with the previous value, 64 clients',
  'range-delete': 'delete 50,000 keys',
  compact: 'compact',
  'lease-grant': 'grant and revoke a lease, 64 clients',
  'keep-alive': 'keep-alive, 64 clients',
  'lease-expiry': 'one lease for every fifth key expires',
  lock: 'lock and unlock, 8 clients',
  'watch-resume': '1,000 watches resume after 50,000 changes',
  'watch-delete': 'delay of 3,000 watches after a large delete',
  'json-put': 'JSON put, 64 clients',
  'json-get': 'JSON get, 64 clients',
  'json-page': 'JSON, 500 keys',
  'json-keys': 'JSON, 10,000 keys without values',
  snapshot: 'snapshot',
  login: 'repeated login, 4 clients',
} as const;
const COMMANDS = { 'CLI put': ['put', 'cli', 'v'], 'CLI get': ['get', 'cli'] } as const;
const NO_COST: Cost = { ms: Number.NaN, cpuMs: Number.NaN };
const COMMAND_RUNS = 5;
const RESTART_MS_MAX = 300_000;

export async function measureOperations(
  { dataBytes }: OperationsPlan,
  { etcd, stop }: { readonly etcd: BuiltEtcd; readonly stop: AbortSignal },
): Promise<OperationCosts> {
  const etcdctl = await buildProgram('etcdctl');
  const progress = new Progress(2 * Object.keys(OPERATIONS).length);
  const run = { program: etcd.program, keys: Math.round(dataBytes / ENTRY_BYTES), progress, stop };
  try {
    const nodes = await PlainNodes.prepare({ nodes: MEMBERS });
    const ours = await measure(run, {
      ...(await startKeyspace(nodes)),
      command: ([verb, ...args]) => [
        ...[process.execPath, MKV, `--endpoint=${nodes.url(0)}`],
        ...[verb === 'put' ? 'set' : 'get', '--keyspace=default', ...args],
      ],
      restartLast: () => nodes.kill(MEMBERS - 1).then(() => nodes.start(MEMBERS - 1)),
    });
    const members = await etcd.start();
    const theirs = await measure(run, {
      ...members,
      command: (args) => [etcdctl, `--endpoints=${members.endpoints[0]}`, ...args],
    });
    return { ours, etcd: theirs };
  } finally {
    progress.close();
  }
}

export function formatOperations({ ours, etcd }: OperationCosts): string {
  const rows = Object.entries(ours).map(([name, { ms, cpuMs }]) => {
    const other = etcd[name] ?? NO_COST;
    return [name, ...[ms, other.ms, other.ms / ms, cpuMs / other.cpuMs].map(formatNumber)];
  });
  return formatTable(['operation', 'MatrixKV ms', 'etcd ms', 'speed', 'ratio of CPU time'], rows);
}

async function measure(
  run: { program: string; keys: number; progress: Progress; stop: AbortSignal },
  subject: Subject,
): Promise<Record<string, Cost>> {
  const { program, keys, progress, stop } = run;
  const { endpoints, pids } = subject;
  const costs: Record<string, Cost> = {};
  try {
    for (const [name, text] of Object.entries(OPERATIONS)) {
      stop.throwIfAborted();
      progress.step(text);
      const plan = JSON.stringify({ name, endpoints, pids, keys });
      costs[text] = await lastLineOf([program, 'operation', plan]).then(JSON.parse, reportFailure);
    }
    for (const [text, args] of Object.entries(COMMANDS)) {
      costs[text] = await timeCommand(subject.command(args)).catch(reportFailure);
    }
    const restarted = timeOf(() => restart(subject));
    costs['restart after a kill'] = await restarted.then(
      (ms) => ({ ...NO_COST, ms }),
      reportFailure,
    );
    return costs;
  } finally {
    await subject.close();
  }
}

/** An overloaded system may fail one operation, which must not discard all other results. */
function reportFailure(error: Error): Cost {
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
  return NO_COST;
}

async function timeCommand(command: readonly string[]): Promise<Cost> {
  const times: number[] = [];
  while (times.length < COMMAND_RUNS) times.push(await timeOf(() => lastLineOf(command)));
  return { ...NO_COST, ms: median(times) };
}

/** Ends when the member serves a linearizable read. */
async function restart({ restartLast, endpoints }: Subject): Promise<void> {
  await restartLast();
  const request = { method: 'POST', body: JSON.stringify({ key: btoa('cli') }) } as const;
  await until({ what: 'the member serves', withinMs: RESTART_MS_MAX, pollMs: 20 }, async () => {
    const { status, body } = await call(`${endpoints.at(-1)}/v3/kv/range`, request);
    return status === 200 ? '' : body || 'a response';
  });
}

async function lastLineOf(command: readonly string[]): Promise<string> {
  const program = startCommand(command);
  const { code } = await program.ended;
  if (code !== 0) throw new Error(`${command.join(' ')} failed: ${program.output().slice(-1000)}`);
  return program.output().trim().split('\n').at(-1) ?? '';
}

async function timeOf(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await work();
  return performance.now() - start;
}
