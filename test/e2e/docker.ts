// Provides a Docker daemon that can run kind nodes. If there is none, this module installs Debian's
// package and starts it. A run stops only a daemon that it started.

import { spawn } from 'node:child_process';
import { openSync } from 'node:fs';
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { until } from '../harness/until.ts';
import { run, succeeds } from './command.ts';
import { say, step } from './progress.ts';

/** Programs and their Debian packages. Order matters, because one package may pull in the next. */
const PROGRAMS = [
  ['dockerd', 'docker.io'],
  ['docker', 'docker-cli'],
  ['debootstrap', 'debootstrap'],
  ['jq', 'jq'],
] as const;
const START_MS = 60_000;
const STOP_MS = 60_000;
const LOG = '/var/log/dockerd.log';
const SETTINGS = '/etc/docker/daemon.json';
const WRAPPER = '/usr/local/sbin/runc-nores';
const WRAPPER_SOURCE = fileURLToPath(new URL('node-image/runc-nores', import.meta.url));
/** The kernel's number for this capability. */
const CAP_SYS_RESOURCE = 24n;

export interface Docker {
  /** Stops the daemon if this run started it. */
  stop(): Promise<void>;
}

export async function findDocker(): Promise<Docker> {
  const isThere = await succeeds(['docker', 'info']);
  await installMissing(isThere ? PROGRAMS.slice(2) : PROGRAMS);
  const daemon = isThere ? undefined : await step('Starting dockerd', startDaemon);
  await allowPrivileged();
  return {
    stop: async () => {
      if (daemon === undefined) return;
      process.kill(daemon, 'SIGTERM');
      await until({ what: `dockerd (${daemon}) ends`, withinMs: STOP_MS }, async () =>
        (await succeeds(['kill', '-0', String(daemon)])) ? 'it runs' : '',
      );
    },
  };
}

/** Throws an error that names a missing program if it cannot be installed. */
async function installMissing(programs: readonly (readonly [string, string])[]): Promise<void> {
  let isFresh = false;
  for (const [program, name] of programs) {
    if (await succeeds(['sh', '-c', `command -v ${program}`])) continue;
    const isPossible = process.getuid?.() === 0 && (await succeeds(['apt-get', '--version']));
    if (!isPossible)
      throw new Error(`${program} is missing: install it, or run this as root on Debian`);
    await step(`Installing ${name}`, async () => {
      const environment = { DEBIAN_FRONTEND: 'noninteractive' };
      if (!isFresh) await run(['apt-get', 'update'], { environment });
      isFresh = true;
      const install = ['apt-get', 'install', '--yes', '--no-install-recommends', name];
      await run(install, { environment });
    });
  }
}

async function startDaemon(): Promise<number> {
  const log = openSync(LOG, 'a');
  const child = spawn('dockerd', { stdio: ['ignore', log, log], detached: true });
  child.on('error', () => {}); // The wait below reports the failure.
  child.unref();
  const what = `dockerd responds (its log is ${LOG})`;
  await until({ what, withinMs: START_MS }, async () => {
    if (child.exitCode !== null) return `it exited with ${child.exitCode}`;
    return (await succeeds(['docker', 'info'])) ? '' : 'a response';
  });
  return child.pid ?? 0;
}

/**
 * kind nodes are privileged containers, which request every capability. Some containers and virtual
 * machines lack CAP_SYS_RESOURCE. There, Docker starts the nodes through a wrapper that does not
 * request it.
 */
async function allowPrivileged(): Promise<void> {
  const status = await readFile('/proc/self/status', 'utf8').catch(() => '');
  const capabilities = /^CapBnd:\s*([0-9a-f]+)$/m.exec(status)?.[1];
  if (capabilities === undefined) return;
  if ((BigInt(`0x${capabilities}`) & (1n << CAP_SYS_RESOURCE)) !== 0n) return;
  if ((await defaultRuntime()) !== 'runc') return;
  const old = await readFile(SETTINGS, 'utf8').catch(() => '{}');
  const settings = JSON.parse(old) as { readonly runtimes?: object };
  const runtimes = { ...settings.runtimes, nores: { path: WRAPPER } };
  await copyFile(WRAPPER_SOURCE, WRAPPER);
  await run(['mkdir', '-p', '/etc/docker']);
  await writeFile(SETTINGS, JSON.stringify({ ...settings, runtimes, 'default-runtime': 'nores' }));
  await run(['kill', '-HUP', (await readFile('/run/docker.pid', 'utf8')).trim()]);
  await until({ what: 'Docker reads its settings', withinMs: START_MS }, defaultRuntimeMissing);
  say(`CAP_SYS_RESOURCE is missing: ${SETTINGS} now names ${WRAPPER} as the default runtime`);
}

async function defaultRuntime(): Promise<string> {
  return (await run(['docker', 'info', '--format', '{{.DefaultRuntime}}'])).trim();
}

async function defaultRuntimeMissing(): Promise<string> {
  return (await defaultRuntime()) === 'nores' ? '' : 'the wrapper as default runtime';
}
