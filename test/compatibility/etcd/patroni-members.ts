// Real Patroni members, each with a PostgreSQL server. PostgreSQL refuses to run as root, so root
// runs them as the user nobody.

import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { findFreePorts } from '../../harness/free-ports.ts';
import { call } from '../../harness/http-calls.ts';
import { kill, startCommand } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { condaInstall, need, pipInstall, run } from './programs.ts';

/** The shortest TTL that Patroni accepts for the leader key. */
export const TTL_SECONDS = 20;

export interface Member {
  sql(statement: string): Promise<string>;
  /** Waits until Patroni's health check for that role succeeds. */
  untilIs(role: 'primary' | 'synchronous'): Promise<void>;
  /** Ends Patroni and PostgreSQL at once, so that neither hands over to another member. */
  crash(): Promise<void>;
}

/** `etcd3` is that section of Patroni's configuration. */
export type StartMember = (options: { name: string; etcd3: object }) => Promise<Member>;

const REQUIREMENTS = join(import.meta.dirname, 'patroni-requirements.txt');
const NOBODY = 65_534;
const IS_ROOT = process.getuid?.() === 0;
const AS_USER = IS_ROOT
  ? ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups']
  : [];
const WITHIN_MS = 180_000;

/** The members run until the test has ended. */
export async function installPatroni(t: TestContext): Promise<StartMember> {
  // The user nobody may have no access to the repository.
  process.chdir(tmpdir());
  const programs = await need("PostgreSQL's pg_config", ['pg_config', '--bindir']);
  await need('the PostgreSQL server', [...AS_USER, join(programs, 'postgres'), '--version']);
  const directory = await makeDirectory();
  const members: Member[] = [];
  t.after(async () => {
    await Promise.all(members.map((member) => member.crash()));
    await removeDirectory(directory);
  });
  // Root's own Python may be in its home directory, which the user nobody cannot read.
  const conda = { name: 'python', version: '3.15', directory: join(directory, 'conda') };
  const python = await condaInstall(conda);
  const packages = { python, directory: join(directory, 'python'), requirements: REQUIREMENTS };
  const environment = { ...(await pipInstall(packages)), HOME: directory };
  const password = randomUUID();

  return async ({ name, etcd3 }) => {
    const port = await findFreePorts(2);
    const [api, data] = [`127.0.0.1:${port + 1}`, join(directory, name)];
    const configuration = configure({ name, etcd3, port, api, data, programs, password });
    // JSON is valid YAML.
    await writeFile(`${data}.yml`, JSON.stringify(configuration));
    if (IS_ROOT) await run(['chown', '-R', `${NOBODY}:${NOBODY}`, directory]);
    const patroni = startCommand([...AS_USER, python, '-m', 'patroni', `${data}.yml`], {
      environment,
    });
    // PostgreSQL outlives Patroni. SIGQUIT stops it like a crash, but frees its shared memory.
    const crash = (): void => {
      patroni.signal('SIGKILL');
      const file = join(data, 'postmaster.pid');
      if (existsSync(file)) kill(Number.parseInt(readFileSync(file, 'utf8'), 10), 'SIGQUIT');
    };
    process.once('exit', crash);
    const psql = [join(programs, 'psql'), '-XAt', `postgres://postgres@127.0.0.1:${port}`, '-c'];
    const withLog = (error: Error): never => {
      throw new Error(`${error.message}\nThe log of ${name}:\n${patroni.output().slice(-8000)}`);
    };
    const member: Member = {
      sql: (statement) => run([...psql, statement], { PGPASSWORD: password }).catch(withLog),
      untilIs: async (role) => {
        await until({ what: `${name} is ${role}`, withinMs: WITHIN_MS, pollMs: 500 }, async () => {
          const { status, body } = await call(`http://${api}/${role}`);
          return status === 200 ? '' : body;
        }).catch(withLog);
      },
      crash: async () => {
        crash();
        await patroni.ended;
      },
    };
    members.push(member);
    return member;
  };
}

function configure(options: {
  readonly name: string;
  readonly etcd3: object;
  readonly port: number;
  readonly api: string;
  readonly data: string;
  readonly programs: string;
  readonly password: string;
}): object {
  const { name, etcd3, port, api, data, programs, password } = options;
  return {
    scope: 'test',
    name,
    etcd3,
    restapi: { listen: api, connect_address: api },
    bootstrap: {
      // The replica must have every acknowledged row.
      dcs: { ttl: TTL_SECONDS, loop_wait: 2, retry_timeout: 9, synchronous_mode: true },
      initdb: ['no-sync', { auth: 'scram-sha-256' }, { locale: 'C' }],
    },
    postgresql: {
      listen: `127.0.0.1:${port}`,
      connect_address: `127.0.0.1:${port}`,
      data_dir: data,
      bin_dir: programs,
      pgpass: `${data}.pgpass`,
      authentication: {
        superuser: { username: 'postgres', password },
        replication: { username: 'replicator', password },
      },
      basebackup: ['no-sync', { checkpoint: 'fast' }],
      parameters: { unix_socket_directories: '' },
    },
  };
}
