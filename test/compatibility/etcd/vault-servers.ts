// Real Vault servers that share a storage.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { findFreePorts } from '../../harness/free-ports.ts';
import { call } from '../../harness/http-calls.ts';
import { startCommand } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { condaInstall } from './programs.ts';

const VERSION = '2.0.1';
const WITHIN_MS = 120_000;
/** The status of `sys/health` in each state. */
const HEALTH = { active: 200, standby: 429, uninitialized: 501, sealed: 503 } as const;

export interface VaultRequest {
  readonly token?: string;
  /** Makes it a write. */
  readonly body?: object;
}

export interface Vault {
  /** Throws unless this server itself serves the request. `path` follows `/v1/`. */
  ask<Response>(path: string, request?: VaultRequest): Promise<Response>;
  untilIs(state: keyof typeof HEALTH): Promise<void>;
  crash(): Promise<void>;
}

/** `etcd` is the configuration of that storage backend. */
export type StartVault = (etcd: Readonly<Record<string, string>>) => Promise<Vault>;

/** The servers run until the test has ended. */
export async function installVault(t: TestContext): Promise<StartVault> {
  const directory = await makeDirectory();
  const servers: Vault[] = [];
  t.after(async () => {
    await Promise.all(servers.map((server) => server.crash()));
    await removeDirectory(directory);
  });
  const release = { name: 'vault', version: VERSION, directory: join(directory, 'vault') };
  const program = await condaInstall(release);

  return async (etcd) => {
    // Vault's servers talk to each other on the next port.
    const address = `127.0.0.1:${await findFreePorts(2)}`;
    const file = join(directory, `${servers.length}.json`);
    const configuration = {
      storage: { etcd },
      listener: { tcp: { address, tls_disable: true } },
      api_addr: `http://${address}`,
      disable_mlock: true,
    };
    await writeFile(file, JSON.stringify(configuration));
    const vault = startCommand([program, 'server', `-config=${file}`], {
      environment: { HOME: directory },
    });
    const withLog = (error: Error): never => {
      throw new Error(`${error.message}\nThe log of Vault:\n${vault.output().slice(-4000)}`);
    };
    const server: Vault = {
      ask: (path, request = {}) => ask(`http://${address}/v1/${path}`, request).catch(withLog),
      untilIs: async (state) => {
        await until({ what: `Vault is ${state}`, withinMs: WITHIN_MS, pollMs: 250 }, async () => {
          const { status, body } = await call(`http://${address}/v1/sys/health`);
          return status === HEALTH[state] ? '' : body;
        }).catch(withLog);
      },
      crash: async () => {
        vault.signal('SIGKILL');
        await vault.ended;
      },
    };
    servers.push(server);
    return server;
  };
}

async function ask(url: string, { token, body }: VaultRequest) {
  const headers = token === undefined ? {} : { 'X-Vault-Token': token };
  const write = body && ({ method: 'POST', body: JSON.stringify(body) } as const);
  const reply = await call(url, { headers, timeoutMs: WITHIN_MS, ...write });
  if (reply.status >= 300) throw new Error(`${url} responded with ${reply.status}: ${reply.body}`);
  return JSON.parse(reply.body || '{}');
}
