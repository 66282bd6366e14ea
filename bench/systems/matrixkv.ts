// MatrixKV with default settings: three nodes with both roles, and the client library.

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseObject, stringIn } from '../../src/lib/kernel/json-reader.ts';
import { readStores, replicationProblem } from '../../test/harness/cluster-views.ts';
import { call } from '../../test/harness/http-calls.ts';
import { PlainNodes } from '../../test/harness/plain-nodes.ts';
import { type Started, startCommand, startProgram } from '../../test/harness/started-processes.ts';
import { until } from '../../test/harness/until.ts';
import type { LoadPlan } from '../load/load-plan.ts';
import { type Access, type BenchSystem, MEMBERS, type RunningSystem } from './bench-system.ts';
import { startWithTls } from './matrixkv-tls.ts';

const LOAD_PROGRAM = fileURLToPath(new URL('../load/main.ts', import.meta.url));
const HTTP_LOAD_PROGRAM = fileURLToPath(new URL('../load/http-main.ts', import.meta.url));
const READY_MS_MAX = 60_000;

const manifest = parseObject(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));

export const MATRIXKV: BenchSystem = {
  name: 'MatrixKV',
  version: stringIn(manifest, 'version'),
  start: async () => await startMembers(await PlainNodes.prepare({ nodes: MEMBERS })),
};

/** Shows what load-based splits cost nodes that share their cores. */
export const MATRIXKV_UNSPLIT: BenchSystem = {
  ...MATRIXKV,
  start: async () =>
    await startMembers(await PlainNodes.prepare({ nodes: MEMBERS, flags: ['--split-load=0'] })),
};

/** MatrixKV with autocannon as the load generator. */
export const MATRIXKV_HTTP: BenchSystem = underOtherLoad('MatrixKV over HTTP', (plan) =>
  startProgram([HTTP_LOAD_PROGRAM, JSON.stringify(plan)]),
);

/** MatrixKV with the same load generator as etcd (bench/systems/etcd-programs). */
export function matrixkvOver(program: string, access: Access): BenchSystem {
  const { api = 'grpc', ask, certificates } = access;
  const name = { http: 'MatrixKV over HTTP', grpc: 'MatrixKV over gRPC', etcd: 'MatrixKV' }[api];
  const startLoad = (plan: LoadPlan): Started =>
    startCommand([program, 'load', JSON.stringify({ ...plan, api, ask, tls: certificates?.user })]);
  const withKeyspace = api === 'etcd';
  if (!withKeyspace && certificates === undefined) return underOtherLoad(name, startLoad);
  const start = async (): Promise<RunningSystem> => {
    const system = await (certificates
      ? startWithTls(certificates, { withKeyspace })
      : startKeyspace());
    return { ...system, startLoad: (plan) => startLoad({ ...plan, endpoints: system.endpoints }) };
  };
  return { name, version: MATRIXKV.version, start };
}

/** The client library writes the initial keys. `start` sends all other load to the nodes' URLs. */
function underOtherLoad(name: string, start: (plan: LoadPlan) => Started): BenchSystem {
  return {
    name,
    version: MATRIXKV.version,
    start: async () => {
      const nodes = await PlainNodes.prepare({ nodes: MEMBERS });
      const system = await startMembers(nodes);
      return {
        ...system,
        startLoad: (plan) =>
          plan.operation === 'fill'
            ? system.startLoad(plan)
            : start({ ...plan, endpoints: nodes.urls() }),
      };
    },
  };
}

/** Starts the first nodes. Closing the result, or a failed start, closes all of `nodes`. */
export async function startMembers(nodes: PlainNodes, count = MEMBERS): Promise<RunningSystem> {
  try {
    const indexes = Array.from({ length: count }, (_, index) => index);
    const started = await Promise.all(indexes.map((index) => nodes.start(index)));
    await nodes.untilReady(indexes, READY_MS_MAX);
    await untilReplicated(nodes, { members: indexes, withinMs: READY_MS_MAX });
    const endpoints = indexes.map((index) => nodes.peerAddress(index));
    return {
      pids: started.map(({ pid }) => pid),
      endpoints,
      startLoad: (plan) => startProgram([LOAD_PROGRAM, JSON.stringify({ ...plan, endpoints })]),
      close: () => nodes.close(),
    };
  } catch (error) {
    await nodes.close();
    throw error;
  }
}

/** Waits until every shard has a leader and three replicas on these nodes. */
export async function untilReplicated(
  nodes: PlainNodes,
  { members, withinMs }: { readonly members: readonly number[]; readonly withinMs: number },
): Promise<void> {
  const names = members.map((index) => `node${index}`);
  const url = nodes.url(members[0] ?? 0);
  await until({ what: 'three replicas and a leader', withinMs }, async () => {
    const stores = await readStores(url);
    const live = stores.filter(({ name }) => names.includes(name)).map(({ id }) => id);
    return await replicationProblem(url, { live, replicas: MEMBERS });
  });
}

export async function createKeyspace(nodes: PlainNodes, name: string): Promise<void> {
  const headers = { 'Content-Type': 'application/json' };
  const request = { method: 'POST', headers, body: JSON.stringify({ name }) } as const;
  const { status, body } = await call(`${nodes.url(0)}/v1/keyspaces`, request);
  if (status >= 300) throw new Error(`Cannot create the keyspace ${name}: ${body}`);
}

/** The endpoints of the result serve the keyspace `default`. */
export async function startKeyspace(prepared?: PlainNodes): Promise<RunningSystem> {
  const nodes = prepared ?? (await PlainNodes.prepare({ nodes: MEMBERS }));
  const system = await startMembers(nodes);
  await createKeyspace(nodes, 'default');
  return { ...system, endpoints: nodes.urls().slice(0, MEMBERS) };
}
