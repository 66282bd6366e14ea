// Fixed work for a kube-apiserver. Each ConfigMap is created, patched, listed and deleted, so every
// round starts with the same objects. A watch must deliver every change.

import { Connections, readLines } from '../../../src/operator/kube/http-exchange.ts';
import type { ApiServer, Call } from '../../../test/harness/api-server.ts';
import { eventually } from '../../../test/harness/until.ts';

const PATH = '/api/v1/namespaces/default/configmaps';
const VALUE = 'x'.repeat(2_048);
const PATCHES = 3;
const MERGE_PATCH = 'application/merge-patch+json';

interface Work {
  readonly objects: number;
  readonly clients: number;
  readonly stop: AbortSignal;
}

export async function churnConfigMaps(
  server: ApiServer,
  { objects, clients, stop }: Work,
): Promise<void> {
  const ask = async (call: Call): Promise<void> => {
    stop.throwIfAborted();
    const { status, body } = await server.call(call);
    if (status >= 300) throw new Error(`${call.method} ${call.path}: ${JSON.stringify(body)}`);
  };
  let started = 0;
  const runClient = async (): Promise<void> => {
    while (started < objects) {
      const name = `bench-${started}`;
      started += 1;
      const path = `${PATH}/${name}`;
      await ask({ method: 'POST', path: PATH, body: { metadata: { name }, data: { VALUE } } });
      for (let patch = 0; patch < PATCHES; patch += 1) {
        const body = { data: { patch: String(patch) } };
        await ask({ method: 'PATCH', path, contentType: MERGE_PATCH, body });
      }
      await ask({ method: 'GET', path: `${PATH}?limit=500` });
      await ask({ method: 'DELETE', path });
    }
  };
  const connections = new Connections(server.credentials());
  try {
    const watch = await connections.open({ method: 'GET', path: `${PATH}?watch=true` }, stop);
    let missing = objects * (PATCHES + 2);
    const runWatch = async (): Promise<void> => {
      for await (const line of readLines(watch)) {
        if (!line.includes('"name":"bench-')) throw new Error(`The watch has failed: ${line}`);
        missing -= 1;
        if (missing === 0) return;
      }
    };
    const runClients = async (): Promise<void> => {
      await Promise.all(Array.from({ length: clients }, runClient));
      await eventually('the watch has delivered every change', () => missing === 0);
    };
    await Promise.all([runWatch(), runClients()]);
  } finally {
    connections.close();
  }
}
