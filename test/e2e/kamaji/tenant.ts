// A TenantControlPlane that starts on the DataStore and the keyspace of its own name. The test
// reaches its API server through a NodePort.

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { must } from '../../../src/lib/kernel/assert.ts';
import { run } from '../command.ts';
import { NAMESPACE, untilTrue } from '../database.ts';
import { untilKeyspaceReady } from '../keyspaces.ts';
import { apply, kubectl, look, podsOf, readSecret } from '../kubernetes.ts';

export const TENANTS_NAMESPACE = 'tenants';
const GUIDE = new URL('../../../docs/operate/platforms.md', import.meta.url);
const WAIT_MS = 300_000;

interface Placement {
  readonly address: string;
  readonly port: number;
  /** For its kubeconfig. */
  readonly directory: string;
}

interface TenantControlPlane {
  readonly status?: { readonly kubernetesResources?: { readonly version?: { status?: string } } };
}

/** Applies the guide's MatrixKVKeyspace and DataStore. */
export async function createDataStore(name: string): Promise<void> {
  const text = /^## Kamaji$.*?^```yaml\n(.*?)^```/ms.exec(await readFile(GUIDE, 'utf8'))?.[1];
  const pair = must(text, 'The guide shows the pair').replaceAll('tenant', name);
  const [keyspace, dataStore] = parseAllDocuments(pair).map((document) => document.toJS());
  await apply(keyspace);
  await untilKeyspaceReady(name, NAMESPACE);
  await apply(dataStore);
}

export class Tenant {
  readonly name: string;
  readonly #placement: Placement;
  readonly #kubeconfig: string;

  constructor(name: string, placement: Placement) {
    this.name = name;
    this.#placement = placement;
    this.#kubeconfig = join(placement.directory, `${name}.kubeconfig`);
  }

  /** Does not wait. */
  async createControlPlane(): Promise<void> {
    const { address, port } = this.#placement;
    // Without a request, the database's pods starve it until its probes fail.
    const resources = { apiServer: { requests: { cpu: '300m' } } };
    await apply({
      apiVersion: 'kamaji.clastix.io/v1alpha1',
      kind: 'TenantControlPlane',
      metadata: { name: this.name, namespace: TENANTS_NAMESPACE },
      spec: {
        dataStore: this.name,
        controlPlane: {
          deployment: { replicas: 1, resources },
          service: { serviceType: 'NodePort' },
        },
        kubernetes: { version: 'v1.30.2', kubelet: { cgroupfs: 'systemd' } },
        networkProfile: { address, port },
      },
    });
  }

  async untilReady(): Promise<void> {
    const path = `/apis/kamaji.clastix.io/v1alpha1/namespaces/${TENANTS_NAMESPACE}/tenantcontrolplanes`;
    await untilTrue(`Kamaji reports ${this.name} as ready`, {
      withinMs: WAIT_MS,
      problem: async () => {
        const { status } = await look<TenantControlPlane>(`${path}/${this.name}`);
        const state = status?.kubernetesResources?.version?.status;
        return state === 'Ready' ? '' : `${state}`;
      },
    });
  }

  async fetchKubeconfig(): Promise<void> {
    const files = await readSecret(`${this.name}-admin-kubeconfig`, TENANTS_NAMESPACE);
    await writeFile(this.#kubeconfig, must(files['super-admin.conf'], 'Kamaji has written it'));
  }

  /** Runs kubectl as an administrator of this control plane. */
  kubectl(...args: readonly string[]): Promise<string> {
    return kubectl(`--kubeconfig=${this.#kubeconfig}`, '--request-timeout=15s', ...args);
  }

  /** Returns the object as the API server has completed it. */
  async create<Answer>(manifest: object): Promise<Answer> {
    const create = ['kubectl', `--kubeconfig=${this.#kubeconfig}`, 'create', '-f', '-', '-o=json'];
    return JSON.parse(await run(create, { input: JSON.stringify(manifest) }));
  }

  /** Waits until its API server responds. The uids tell restored objects from recreated ones. */
  async readConfigMaps(): Promise<readonly string[]> {
    const output = '-o=jsonpath={range .items[*]}{.metadata.name} {.metadata.uid}|{end}';
    let text = '';
    await untilTrue(`${this.name} lists its ConfigMaps`, {
      withinMs: WAIT_MS,
      problem: async () => {
        text = await this.kubectl('get', 'configmaps', output);
        return '';
      },
    });
    return text.split('|').filter((line) => /^(?!kube-root-ca)./.test(line));
  }

  async scale(replicas: number): Promise<void> {
    await kubectl('scale', 'tcp', this.name, '-n', TENANTS_NAMESPACE, `--replicas=${replicas}`);
    await untilTrue(`${this.name} has ${replicas} pods`, {
      withinMs: WAIT_MS,
      problem: async () => {
        const { length } = await podsOf(TENANTS_NAMESPACE, `kamaji.clastix.io/name=${this.name}`);
        return length === replicas ? '' : `${length} pods`;
      },
    });
  }
}
