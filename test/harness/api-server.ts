// A real etcd and kube-apiserver on free loopback ports, and optionally kube-controller-manager.
// There is no scheduler and no kubelet, so pods stay Pending. Ready in about 5 s.

import { generateKeyPairSync } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { must } from '../../src/lib/kernel/assert.ts';
import type { Credentials } from '../../src/operator/kube/credentials.ts';
import { findFreePorts } from './free-ports.ts';
import type { Program } from './programs.ts';
import { type Started, startCommand } from './started-processes.ts';
import { makeDirectory, removeDirectory } from './temporary-directory.ts';
import { until } from './until.ts';

const HOST = '127.0.0.1';
/** Valid only for this server, which is stopped after the test. */
const TOKEN = 'test-token';
const READY_MS_MAX = 90_000;
const STOP_MS_MAX = 10_000;
const CONTROLLERS = [
  'statefulset-controller',
  'cronjob-controller',
  'job-controller',
  'garbage-collector-controller',
  'namespace-controller',
  'persistentvolumeclaim-protection-controller',
  'serviceaccount-controller',
];

export interface Call {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** Includes the query string. */
  readonly path: string;
  readonly body?: unknown;
  readonly contentType?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface ApiResponse {
  readonly status: number;
  readonly warnings: string;
  readonly body: unknown;
}

type Flags = Readonly<Record<string, string>>;

export class ApiServer {
  readonly #directory: string;
  readonly #port: number;
  readonly #processes: Started[] = [];
  #certificate = '';
  #serverFlags: Flags = {};
  #server: Started | undefined;

  private constructor(options: { readonly directory: string; readonly port: number }) {
    this.#directory = options.directory;
    this.#port = options.port;
  }

  /** For programs such as helm. */
  get kubeconfig(): string {
    return join(this.#directory, 'kubeconfig.json');
  }

  /** Credentials for the operator's client. Without a token, they are an administrator's. */
  credentials(token = TOKEN): Credentials {
    const options = { ca: this.#certificate, headers: { authorization: `Bearer ${token}` } };
    return { server: `https://${HOST}:${this.#port}`, forRequest: async () => options };
  }

  /** The server's own certificate is valid for the loopback address, so a webhook can use it. */
  async loopbackCertificate(): Promise<{ readonly cert: string; readonly key: string }> {
    const key = await readFile(join(this.#directory, 'certificates', 'apiserver.key'), 'utf8');
    return { cert: this.#certificate, key };
  }

  /** `storage` has the `etcd-*` flags for a store that is already running, instead of an etcd. */
  static async start(kube: Program, storage?: Flags): Promise<ApiServer> {
    const server = new ApiServer({
      directory: await makeDirectory(),
      port: await findFreePorts(3),
    });
    try {
      await server.#start(kube, storage ?? server.#startEtcd(kube));
    } catch (error) {
      await server.close();
      throw error;
    }
    return server;
  }

  #startEtcd(kube: Program): Flags {
    const etcd = [this.#port + 1, this.#port + 2].map((port) => `http://${HOST}:${port}`);
    const [clients = '', peers = ''] = etcd;
    this.#run(kube, 'etcd', {
      'data-dir': join(this.#directory, 'etcd-data'),
      'listen-client-urls': clients,
      'advertise-client-urls': clients,
      'listen-peer-urls': peers,
      'initial-advertise-peer-urls': peers,
      'initial-cluster': `default=${peers}`,
      'unsafe-no-fsync': 'true',
    });
    return { 'etcd-servers': clients };
  }

  async #start(kube: Program, storage: Flags): Promise<void> {
    const certificates = join(this.#directory, 'certificates');
    const key = join(this.#directory, 'service-accounts.pem');
    const tokens = join(this.#directory, 'tokens.csv');
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    await mkdir(certificates);
    await writeFile(key, privateKey.export({ type: 'pkcs1', format: 'pem' }));
    await writeFile(tokens, `${TOKEN},tester,tester,system:masters\n`);
    this.#serverFlags = {
      ...storage,
      'bind-address': HOST,
      'advertise-address': HOST,
      'endpoint-reconciler-type': 'none',
      'secure-port': String(this.#port),
      'cert-dir': certificates,
      'token-auth-file': tokens,
      'authorization-mode': 'RBAC',
      'service-account-issuer': 'https://kubernetes.default.svc',
      'service-account-key-file': key,
      'service-account-signing-key-file': key,
      'service-cluster-ip-range': '10.96.0.0/16',
      'disable-admission-plugins': 'ServiceAccount',
    };
    await this.#startServer(kube);
    await writeFile(this.kubeconfig, JSON.stringify(this.#access()));
  }

  /** Kills kube-apiserver. */
  async kill(): Promise<void> {
    const server = must(this.#server, 'The API server was started');
    server.signal('SIGKILL');
    await server.ended;
  }

  /** Kills kube-apiserver, and waits until a new one is ready. `storage` is as in `start`. */
  async restart(kube: Program, storage: Flags = {}): Promise<void> {
    await this.kill();
    this.#serverFlags = { ...this.#serverFlags, ...storage };
    await this.#startServer(kube);
  }

  async #startServer(kube: Program): Promise<void> {
    const server = this.#run(kube, 'kube-apiserver', this.#serverFlags);
    this.#server = server;
    await until({ what: 'the API server is ready', withinMs: READY_MS_MAX }, async () => {
      if (!server.isRunning()) throw new Error(server.output().slice(-2_000));
      this.#certificate = await readFile(
        join(this.#directory, 'certificates', 'apiserver.crt'),
        'utf8',
      );
      const { status } = await this.call({ method: 'GET', path: '/readyz' });
      return status === 200 ? '' : `status ${status}: ${server.output().slice(-2_000)}`;
    });
  }

  /**
   * Starts the controllers that create and delete pods and PVCs. Install CRDs first: the garbage
   * collector discovers new kinds only every 30 s.
   */
  async startControllers(kube: Program): Promise<void> {
    const manager = this.#run(kube, 'kube-controller-manager', {
      kubeconfig: this.kubeconfig,
      controllers: CONTROLLERS.join(','),
      'use-service-account-credentials': 'true',
      'leader-elect': 'false',
      'secure-port': '0',
      'kube-api-qps': '500',
      'kube-api-burst': '500',
    });
    await until({ what: 'the controllers run', withinMs: READY_MS_MAX }, async () => {
      if (!manager.isRunning()) throw new Error(manager.output().slice(-2_000));
      const path = '/api/v1/namespaces/default/serviceaccounts/default';
      const { status } = await this.call({ method: 'GET', path });
      return status === 200 ? '' : 'the default ServiceAccount is missing';
    });
  }

  /** JSON is valid YAML. */
  #access(): object {
    const cluster = {
      server: `https://${HOST}:${this.#port}`,
      'certificate-authority-data': Buffer.from(this.#certificate).toString('base64'),
    };
    return {
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': 'test',
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'test', user: { token: TOKEN } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    };
  }

  /** One binary contains all Kubernetes programs, and selects one by its first argument. */
  #run(kube: Program, name: string, flags: Flags): Started {
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    const process = startCommand([must(kube.path, 'The program was found'), name, ...args], {
      outputFile: join(this.#directory, `${name}.log`),
    });
    this.#processes.push(process);
    return process;
  }

  call({
    method,
    path,
    body,
    contentType = 'application/json',
    headers,
  }: Call): Promise<ApiResponse> {
    return new Promise((resolve, reject) => {
      const options = {
        method,
        ca: this.#certificate,
        headers: { authorization: `Bearer ${TOKEN}`, 'content-type': contentType, ...headers },
      };
      const sent = request(`https://${HOST}:${this.#port}${path}`, options, (response) => {
        response.setEncoding('utf8');
        let text = '';
        response.on('data', (part: string) => {
          text += part;
        });
        response.on('error', reject);
        response.on('end', () => {
          const warnings = String(response.headers['warning'] ?? '');
          resolve({ status: response.statusCode ?? 0, warnings, body: parsed(text) });
        });
      });
      sent.on('error', reject);
      const payload = body === undefined ? '' : JSON.stringify(body);
      // Node.js otherwise sends the body of a DELETE without any framing.
      sent.setHeader('content-length', Buffer.byteLength(payload));
      sent.end(payload);
    });
  }

  /** Stops the processes in reverse order, because the API server cannot exit without etcd. */
  async close(): Promise<void> {
    for (const process of this.#processes.toReversed()) {
      process.signal('SIGTERM');
      const impatience = setTimeout(() => process.signal('SIGKILL'), STOP_MS_MAX);
      await process.ended;
      clearTimeout(impatience);
    }
    await removeDirectory(this.#directory);
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text; // Such as `ok` from its health checks.
  }
}
