// The pod that generates load during a scenario: `mkv verify` checks all responses, and
// `markers.ts` writes keys that must not get lost. Both go through the Service, as users do.

import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { must } from '../../src/kernel/assert.ts';
import { until } from '../process/until.ts';
import { type Image, nameOf } from './chart.ts';
import { apply, kubectl, look, type Pod, readText } from './kubernetes.ts';

const NAME = 'load';
const PROGRAM = 'markers.mts';
const SOURCE = fileURLToPath(new URL('markers.ts', import.meta.url));
/** The path of the client library in the image. */
const LIBRARY = '/app/dist/client/connect.js';
const START_MS = 60_000;
const JUDGE_MS = 120_000;
const POLL_MS = 250;
const LOG_TAIL = 500;

export interface LoadPodOptions {
  readonly namespace: string;
  /** The URL of the Service. */
  readonly service: string;
  /** Provides `mkv` and the client library. */
  readonly image: Image;
}

export class LoadPod {
  readonly #namespace: string;
  /** The Node that runs the pod. Scenarios must not stop it. */
  readonly machine: string;

  private constructor(namespace: string, machine: string) {
    this.#namespace = namespace;
    this.machine = machine;
  }

  /** Resolves once the checking clients have found the cluster. */
  static async start({ namespace, service, image }: LoadPodOptions): Promise<LoadPod> {
    await remove(namespace);
    const text = await readFile(SOURCE, 'utf8');
    const metadata = { name: NAME, namespace };
    await apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { [PROGRAM]: text } });
    await apply({ apiVersion: 'v1', kind: 'Pod', metadata, spec: specFor(service, image) });
    await until({ what: 'the load has begun', withinMs: START_MS, pollMs: POLL_MS }, async () => {
      const log = await readText(`${pathIn(namespace)}/log?container=verify`);
      if (!log.includes('Verifying cluster')) return `more than: ${log}`;
      const markers = await readText(`${pathIn(namespace)}/log?container=markers`);
      return markers.includes('Writing markers') ? '' : `more than: ${markers}`;
    });
    const { spec } = await look<Pod>(pathIn(namespace));
    return new LoadPod(namespace, must(spec.nodeName, 'A pod that runs has a machine'));
  }

  /** Stops one container gracefully, and resolves with the JSON report that it prints. */
  async finish<Report>(container: 'verify' | 'markers'): Promise<Report> {
    const stop = ['node', '--eval', 'process.kill(1, "SIGTERM")'];
    const name = [NAME, '-n', this.#namespace, '-c', container];
    await kubectl('exec', ...name, '--', ...stop);
    let report = '';
    await until({ what: `${container} ends`, withinMs: JUDGE_MS, pollMs: POLL_MS }, async () => {
      const log = await readText(`${pathIn(this.#namespace)}/log?container=${container}`);
      // Progress lines precede the report, but none of them starts with a brace.
      report = /^\{[\s\S]*\}$/m.exec(log)?.[0] ?? '';
      return report === '' ? `its report behind: ${log.slice(-LOG_TAIL)}` : '';
    });
    return JSON.parse(report) as Report;
  }

  async remove(): Promise<void> {
    await remove(this.#namespace);
  }
}

function pathIn(namespace: string): string {
  return `/api/v1/namespaces/${namespace}/pods/${NAME}`;
}

async function remove(namespace: string): Promise<void> {
  await kubectl('delete', 'pod', NAME, '-n', namespace, '--ignore-not-found', '--now');
}

function specFor(service: string, image: Image): object {
  const shared = {
    image: nameOf(image),
    imagePullPolicy: 'IfNotPresent',
    // `mkv verify` writes its evidence to the working directory.
    workingDir: '/evidence',
    volumeMounts: [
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
  const wish = ['--duration', '1h', '--clients', '4', '--output', 'json'];
  const verify = ['mkv', 'verify', '--endpoint', service, ...wish];
  const markers = ['node', `/program/${PROGRAM}`, LIBRARY, service, `marker/${Date.now()}/`];
  return {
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
      { name: 'program', configMap: { name: NAME } },
      { name: 'temporary', emptyDir: {} },
    ],
  };
}
