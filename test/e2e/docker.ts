// A Docker that answers and can run nodes of kind. Where none is there it is installed (Debian's)
// and started, and who started it stops it.

import { spawn } from 'node:child_process';
import { openSync } from 'node:fs';
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { until } from '../process/until.ts';
import { run, succeeds } from './command.ts';
import { say, step } from './progress.ts';

/**
 * A program, and the Debian package that brings it; tried in this order, as one may bring the next.
 */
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
/** Of the kernel's numbers for capabilities. */
const CAP_SYS_RESOURCE = 24n;

export interface Docker {
  /** Stops it, if this run has started it. */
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

/** Throws a sentence that says what is missing and cannot be installed. */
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
  child.on('error', () => {}); // The wait below ends with a sentence.
  child.unref();
  const what = `dockerd responds (its log is ${LOG})`;
  await until({ what, withinMs: START_MS }, async () => {
    if (child.exitCode !== null) return `it exited with ${child.exitCode}`;
    return (await succeeds(['docker', 'info'])) ? '' : 'a response';
  });
  return child.pid ?? 0;
}

/**
 * Nodes of kind are privileged containers, which ask for each capability there is. In some
 * containers and virtual machines CAP_SYS_RESOURCE cannot be had; then Docker starts them through a
 * wrapper that does not ask for it.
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
