// The pod that generates load during a scenario: `mkv verify` checks all responses, and
// `markers.ts` writes keys that must not get lost. Both go through the Service, as users do.

import { readFile } from 'node:fs/promises';
import { must } from '../../src/lib/kernel/assert.ts';
import { until } from '../harness/until.ts';
import { type Image, nameOf } from './chart.ts';
import { apply, kubectl, look, type Pod, readText } from './kubernetes.ts';
import { watchPods } from './timeline.ts';

const PROGRAM = 'markers.mts';
/** The path of the client library in the image. */
const LIBRARY = '/app/dist/client/connect.js';
/** Where a pod with `access` has the files `ca.crt` and `token`. */
const CREDENTIALS = '/var/run/matrixkv';
const START_MS = 60_000;
const JUDGE_MS = 120_000;
/** The check of a long load may take this share of its duration. */
const JUDGE_SHARE = 1 / 4;
const POLL_MS = 250;
const LOG_TAIL = 500;

/** How a pod authenticates, as in docs/operate/kubernetes-security.md. */
export interface Access {
  readonly serviceAccount: string;
  readonly audience: string;
  /** The ConfigMap with the cluster's authorities. */
  readonly trust: string;
}

export interface LoadPodOptions {
  readonly namespace: string;
  /** Needed only if several pods run at once. */
  readonly name?: string;
  /** The URL of the Service. */
  readonly service: string;
  /** Provides `mkv` and the client library. */
  readonly image: Image;
  readonly access?: Access;
  /** Further options of `mkv verify`. */
  readonly verifyOptions?: readonly string[];
}

interface PodKey {
  readonly namespace: string;
  readonly name: string;
}

export class LoadPod {
  readonly #key: PodKey;
  readonly #startedAt = Date.now();
  /** The Node that runs the pod. Scenarios must not stop it. */
  readonly machine: string;

  private constructor(key: PodKey, machine: string) {
    this.#key = key;
    this.machine = machine;
  }

  /** Resolves once the checking clients have found the cluster. */
  static async start(options: LoadPodOptions): Promise<LoadPod> {
    const { namespace, name = 'load' } = options;
    const metadata = { name, namespace };
    await remove(metadata);
    watchPods();
    const read = (file: string): Promise<string> =>
      readFile(new URL(file, import.meta.url), 'utf8');
    const data = {
      [PROGRAM]: await read('markers.ts'),
      'outage-log.ts': await read('outage-log.ts'),
    };
    await apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
    await apply({ apiVersion: 'v1', kind: 'Pod', metadata, spec: specFor(name, options) });
    await until({ what: 'the load has begun', withinMs: START_MS, pollMs: POLL_MS }, async () => {
      const log = await readText(`${pathOf(metadata)}/log?container=verify`);
      if (!log.includes('Verifying cluster')) return `more than: ${log}`;
      const markers = await readText(`${pathOf(metadata)}/log?container=markers`);
      return markers.includes('Writing markers') ? '' : `more than: ${markers}`;
    });
    const { spec } = await look<Pod>(pathOf(metadata));
    return new LoadPod(metadata, must(spec.nodeName, 'A pod that runs has a machine'));
  }

  /** Stops one container gracefully, and resolves with the JSON report that it prints. */
  async finish<Report>(container: 'verify' | 'markers'): Promise<Report> {
    const stop = ['node', '--eval', 'process.kill(1, "SIGTERM")'];
    const name = [this.#key.name, '-n', this.#key.namespace, '-c', container];
    await kubectl('exec', ...name, '--', ...stop);
    const withinMs = Math.max(JUDGE_MS, (Date.now() - this.#startedAt) * JUDGE_SHARE);
    let report = '';
    await until({ what: `${container} ends`, withinMs, pollMs: POLL_MS }, async () => {
      const log = await readText(`${pathOf(this.#key)}/log?container=${container}`);
      // Progress lines precede the report, but none of them starts with a brace.
      report = /^\{[\s\S]*\}$/m.exec(log)?.[0] ?? '';
      return report === '' ? `its report behind: ${log.slice(-LOG_TAIL)}` : '';
    });
    return JSON.parse(report) as Report;
  }

  async remove(): Promise<void> {
    await remove(this.#key);
  }
}

function pathOf({ namespace, name }: PodKey): string {
  return `/api/v1/namespaces/${namespace}/pods/${name}`;
}

async function remove({ namespace, name }: PodKey): Promise<void> {
  await kubectl('delete', 'pod', name, '-n', namespace, '--ignore-not-found', '--now');
}

function specFor(
  name: string,
  { service, image, access, verifyOptions = [] }: LoadPodOptions,
): object {
  const env = [
    { name: 'MKV_TLS_DIR', value: CREDENTIALS },
    { name: 'MKV_TOKEN_FILE', value: `${CREDENTIALS}/token` },
  ];
  const shared = {
    image: nameOf(image),
    imagePullPolicy: 'IfNotPresent',
    // `mkv verify` writes its evidence to the working directory.
    workingDir: '/evidence',
    env: access === undefined ? [] : env,
    volumeMounts: [
      { name: 'credentials', mountPath: CREDENTIALS },
      { name: 'evidence', mountPath: '/evidence' },
      { name: 'program', mountPath: '/program' },
      { name: 'temporary', mountPath: '/tmp' },
    ],
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    },
  };
  const wish = ['--duration', '168h', '--clients', '4', '--output', 'json'];
  const verify = ['mkv', 'verify', '--endpoint', service, ...wish, ...verifyOptions];
  const markers = ['node', `/program/${PROGRAM}`, LIBRARY, service, `marker/${Date.now()}/`];
  return {
    serviceAccountName: access?.serviceAccount,
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 5,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 10001,
      runAsGroup: 10001,
      fsGroup: 10001,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [
      { name: 'verify', command: verify, ...shared },
      { name: 'markers', command: markers, ...shared },
    ],
    volumes: [
      { name: 'evidence', emptyDir: {} },
      { name: 'program', configMap: { name } },
      { name: 'credentials', ...(access === undefined ? { emptyDir: {} } : projected(access)) },
      { name: 'temporary', emptyDir: {} },
    ],
  };
}

function projected({ audience, trust }: Access): object {
  const sources = [
    { serviceAccountToken: { audience, expirationSeconds: 600, path: 'token' } },
    { configMap: { name: trust, items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
  ];
  return { projected: { sources } };
}
