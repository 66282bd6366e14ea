// etcd with default settings, built from the Go program in bench/systems/etcd-programs.

import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { findFreePorts, giveBackPorts } from '../../test/harness/free-ports.ts';
import { type Started, startCommand } from '../../test/harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../test/harness/temporary-directory.ts';
import { until } from '../../test/harness/until.ts';
import { UsageError } from '../../test/harness/usage-error.ts';
import { type Access, type BenchSystem, MEMBERS, type RunningSystem } from './bench-system.ts';

const MODULE = fileURLToPath(new URL('etcd-programs', import.meta.url));
const PEER_OFFSET = 1_000;
const READY_MS_MAX = 60_000;

const run = promisify(execFile);

export interface BuildOptions {
  /** The output directory of the build. */
  readonly directory: string;
  readonly stop: AbortSignal;
  readonly access?: Access;
}

export interface BuiltEtcd extends BenchSystem {
  /** The binary, whose load generator can also target MatrixKV. */
  readonly program: string;
  start(members?: number): Promise<RunningEtcd>;
  /** Builds etcd's own `benchmark` tool, and returns its path. */
  buildTool(): Promise<string>;
}

interface RunningEtcd extends RunningSystem {
  /** Kills the last member and starts it again, without waiting until it is ready. */
  restartLast(): Promise<void>;
}

/** The first build downloads etcd's modules and takes a few minutes. */
export async function buildEtcd({
  directory,
  stop,
  access = {},
}: BuildOptions): Promise<BuiltEtcd> {
  const build = async (name: string, source: string): Promise<string> => {
    await run('go', ['build', '-o', join(directory, name), source], { cwd: MODULE, signal: stop });
    return join(directory, name);
  };
  const goVersion = await findGo();
  const program = await build('etcd-bench', '.');
  const manifest = await readFile(join(MODULE, 'go.mod'), 'utf8');
  const version = /etcd\/server\/v3 v(?<version>\S+)/.exec(manifest)?.groups?.['version'];
  return {
    program,
    buildTool: () => build('benchmark', 'go.etcd.io/etcd/v3/tools/benchmark'),
    name: 'etcd',
    version: `${version} (${goVersion})`,
    start: (count = MEMBERS) => startEtcd(program, access, count),
  };
}

async function findGo(): Promise<string> {
  try {
    const { stdout } = await run('go', ['env', 'GOVERSION']);
    return stdout.trim();
  } catch (error) {
    throw new UsageError(
      `etcd is built with Go, and \`go\` cannot be run (${error instanceof Error ? error.message : error}): ` +
        'install Go from https://go.dev/dl and put it on the PATH, or omit --against',
    );
  }
}

async function startEtcd(
  program: string,
  { api, ask, certificates }: Access,
  count: number,
): Promise<RunningEtcd> {
  const [directory, port] = await Promise.all([makeDirectory(), findFreePorts(count)]);
  const host = `${certificates === undefined ? 'http' : 'https'}://127.0.0.1`;
  const members = Array.from({ length: count }, (_, index) => ({
    name: `m${index}`,
    directory: join(directory, `m${index}`),
    clientUrl: `${host}:${port + index}`,
    peerUrl: `${host}:${port + PEER_OFFSET + index}`,
  }));
  const cluster = members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  const start = (member: object | undefined): Started =>
    startCommand([
      program,
      'member',
      JSON.stringify({ ...member, cluster, tls: certificates?.node }),
    ]);
  const started = members.map(start);
  const close = async (): Promise<void> => {
    for (const member of started) member.signal('SIGKILL');
    await Promise.all(started.map(({ ended }) => ended));
    await Promise.all([removeDirectory(directory), giveBackPorts(port)]);
  };
  try {
    await untilReady(started);
  } catch (error) {
    await close();
    throw error;
  }
  const endpoints = members.map(({ clientUrl }) => clientUrl);
  // The other APIs are MatrixKV's.
  const load = { api: api === 'etcd' ? api : undefined, ask, tls: certificates?.user };
  return {
    pids: started.map(({ pid }) => pid),
    endpoints,
    startLoad: (plan) =>
      startCommand([program, 'load', JSON.stringify({ ...plan, endpoints, ...load })]),
    restartLast: async () => {
      const last = started.pop();
      last?.signal('SIGKILL');
      await last?.ended;
      started.push(start(members.at(-1)));
    },
    close,
  };
}

async function untilReady(members: readonly Started[]): Promise<void> {
  await until({ what: 'etcd is ready', withinMs: READY_MS_MAX }, () =>
    members.every((member) => member.output().includes('ready\n') || !member.isRunning())
      ? ''
      : 'a member',
  );
  const ended = members.find((member) => !member.isRunning());
  if (ended !== undefined) throw new Error(`etcd did not start: ${ended.output()}`);
}
