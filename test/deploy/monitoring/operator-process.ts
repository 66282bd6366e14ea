// Runs the operator's program against a real API server that has one MatrixKVCluster, `kv/demo`.
// No controller creates its pods, so that cluster never becomes available.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { ApiServer } from '../../harness/api-server.ts';
import type { Program } from '../../harness/programs.ts';
import { type Started, startProgram } from '../../harness/started-processes.ts';
import { until } from '../../harness/until.ts';
import { post } from '../operator/operator-harness.ts';

const ROOT = join(import.meta.dirname, '../../..');
const WAIT_MS_MAX = 60_000;

export class OperatorProcess {
  readonly #server: ApiServer;
  readonly #address: string;
  #process: Started | undefined;

  private constructor(server: ApiServer, address: string) {
    this.#server = server;
    this.#address = address;
  }

  /** The operator serves its metrics at `address` once it is started. */
  static async prepare(kube: Program, address: string): Promise<OperatorProcess> {
    return new OperatorProcess(await ApiServer.start(kube), address);
  }

  async createCluster(): Promise<void> {
    const server = this.#server;
    // The CRD of restores is left out, because the operator must work without it.
    for (const plural of ['matrixkvbackups', 'matrixkvkeyspaces', 'matrixkvclusters']) {
      const crd = parse(await readFile(join(ROOT, `deploy/crds/${plural}.yaml`), 'utf8'));
      await post(server, '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', crd);
    }
    await post(server, '/api/v1/namespaces', { metadata: { name: 'kv' } });
    await until({ what: 'the CRD is served', withinMs: WAIT_MS_MAX }, async () => {
      await post(server, '/apis/matrixkv.io/v1alpha1/namespaces/kv/matrixkvclusters', {
        apiVersion: 'matrixkv.io/v1alpha1',
        kind: 'MatrixKVCluster',
        metadata: { name: 'demo' },
        spec: {
          version: '0.1.0',
          data: { replicas: 4, storage: { size: '1Gi' } },
          tls: { mode: 'Disabled' },
        },
      });
      return '';
    });
  }

  /** Its schedule never fires, so it is stale at once. Returns a function that deletes it. */
  async createStaleBackup(): Promise<() => Promise<unknown>> {
    const path = '/apis/matrixkv.io/v1alpha1/namespaces/kv/matrixkvbackups';
    const destination = { persistentVolumeClaim: { claimName: 'backups' } };
    await post(this.#server, path, {
      apiVersion: 'matrixkv.io/v1alpha1',
      kind: 'MatrixKVBackup',
      metadata: { name: 'nightly' },
      spec: { cluster: 'demo', destination, schedule: '0 0 30 2 *' },
    });
    return () => this.#server.call({ method: 'DELETE', path: `${path}/nightly` });
  }

  /** Its cluster does not exist. Returns a function that deletes it. */
  async createUnreadyKeyspace(): Promise<() => Promise<unknown>> {
    const path = '/apis/matrixkv.io/v1alpha1/namespaces/kv/matrixkvkeyspaces';
    await post(this.#server, path, {
      apiVersion: 'matrixkv.io/v1alpha1',
      kind: 'MatrixKVKeyspace',
      metadata: { name: 'tenant' },
      spec: { cluster: 'missing' },
    });
    return () => this.#server.call({ method: 'DELETE', path: `${path}/tenant` });
  }

  start(): void {
    const flags = [`--http=${this.#address}`, '--lease-namespace=kv', '--identity=operator'];
    this.#process = startProgram([join(ROOT, 'src/operator/main.ts'), ...flags], {
      environment: { KUBECONFIG: this.#server.kubeconfig },
    });
  }

  async stop(): Promise<void> {
    this.#process?.signal('SIGTERM');
    await this.#process?.ended;
  }

  async close(): Promise<void> {
    await this.stop();
    await this.#server.close();
  }
}
