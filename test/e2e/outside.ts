// Follows "Connect from outside Kubernetes" in docs/operate/kubernetes-security.md. The test's own
// process is the client, and a NodePort stands in for the load balancer.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { parse } from 'yaml';
import type { Client } from '../../src/client/connect.ts';
import { must } from '../../src/lib/kernel/assert.ts';
import {
  countEtcdKeys,
  OUTSIDE_PREFIX,
  useLibrary,
  useNativeClients,
} from '../harness/outside-clients.ts';
import { mkv, NAMESPACE, untilTrue } from './database.ts';
import { apply, kubectl } from './kubernetes.ts';
import { GUIDE, readEtcdCredentials } from './tls-checks.ts';

const WAIT_MS = 60_000;
/** Unlike the guide's name, this one selects the keyspace by itself. */
const KEYSPACE_HOST = 'tenant-etcd.example.com';

/** The address of a Node. Only those of kind are known to be reachable. */
export async function readNodeAddress(): Promise<string> {
  const path = '{.items[0].status.addresses[?(@.type=="InternalIP")].address}';
  return must(
    (await kubectl('get', 'nodes', '-o', `jsonpath=${path}`)).split(' ')[0],
    'An address',
  );
}

/** The guide's `spec.tls`, for a client that dials `address`. */
export async function outsideTls(address: string): Promise<object> {
  const [, { tls }] = await readExamples();
  return { ...tls, hosts: [...tls.hosts, KEYSPACE_HOST, address] };
}

/** Creates the guide's Service, and resolves with its port on the Nodes. */
export async function exposeDatabase(): Promise<number> {
  const [service] = await readExamples();
  await apply({ ...service, spec: { ...service.spec, type: 'NodePort' } });
  const get = ['get', 'service', '-n', NAMESPACE, service.metadata.name];
  return Number(await kubectl(...get, '-o', 'jsonpath={.spec.ports[0].nodePort}'));
}

/** Needs the keyspace `tenant` with some keys. The caller closes the client. */
export async function connectFromOutside(host: string): Promise<Client> {
  const port = await exposeDatabase();
  await mkv('user', 'add', 'alice', '--admin', '--read', OUTSIDE_PREFIX, '--write', OUTSIDE_PREFIX);
  const token = (await mkv('token', 'create', 'alice', '--ttl', '8h')).trim();
  const { ca, cert, key } = await readEtcdCredentials('tenant');
  const entrance = { host, port, ca };
  await untilTrue('an etcd client reaches its keyspace through the NodePort', {
    withinMs: WAIT_MS,
    problem: async () => {
      for (const name of [
        'kv.example.com',
        KEYSPACE_HOST,
        'tenant-etcd',
        `tenant-etcd.${NAMESPACE}`,
      ]) {
        assert.ok((await countEtcdKeys(entrance, { name, cert, key })) > 0, name);
      }
      return '';
    },
  });
  const kv = await useNativeClients(entrance, token);
  await useLibrary(kv).catch(async (error: unknown) => {
    await kv.close();
    throw error;
  });
  return kv;
}

async function readExamples(): Promise<
  readonly [
    service: { readonly metadata: { readonly name: string }; readonly spec: object },
    spec: { readonly tls: { readonly hosts: readonly string[] } },
  ]
> {
  const section = /^## Connect from outside.*?^```yaml\n(.*?)^```.*?^```yaml\n(.*?)^```/ms;
  const [, service = '', spec = ''] = section.exec(await readFile(GUIDE, 'utf8')) ?? [];
  return [parse(service), parse(spec)];
}
