// Access to the Kubernetes cluster under test. Changes use `kubectl`, as users do. Reads are
// frequent, so they go through `kubectl proxy`: starting a process would cost more than the read.

import { request } from 'node:http';
import { run } from './command.ts';
import { readSession } from './session.ts';

const CALL_MS = 10_000;

type Files = Readonly<Record<string, string>>;

export interface Meta {
  readonly name: string;
  readonly uid: string;
  readonly generation?: number;
  readonly deletionTimestamp?: string;
  readonly ownerReferences?: readonly { readonly kind: string }[];
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

export interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly observedGeneration?: number;
}

export interface Pod {
  readonly metadata: Meta;
  readonly spec: {
    readonly nodeName?: string;
    readonly containers: readonly {
      readonly resources?: { readonly requests?: { readonly cpu?: string } };
    }[];
  };
  readonly status: {
    readonly phase: string;
    readonly conditions?: readonly Condition[];
    readonly containerStatuses?: readonly {
      readonly name: string;
      readonly restartCount: number;
      readonly containerID?: string;
      readonly state: { readonly terminated?: { readonly exitCode: number } };
      readonly lastState?: {
        readonly terminated?: {
          readonly containerID: string;
          readonly exitCode: number;
          readonly finishedAt: string;
        };
      };
    }[];
  };
}

export function isReady({ metadata, status }: Pod): boolean {
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'True' && metadata.deletionTimestamp === undefined;
}

export async function kubectl(...args: readonly string[]): Promise<string> {
  return await run(['kubectl', ...args]);
}

/** Uses server-side apply, which is idempotent. */
export async function apply(manifest: object): Promise<void> {
  const command = ['kubectl', 'apply', '--server-side', '--force-conflicts', '-f', '-'];
  await run(command, { input: JSON.stringify(manifest) });
}

/** Reads a path from the API server as JSON. Throws if it does not exist. */
export async function look<Answer>(path: string, timeoutMs = CALL_MS): Promise<Answer> {
  return JSON.parse(await readText(path, timeoutMs)) as Answer;
}

export async function readText(path: string, timeoutMs = CALL_MS): Promise<string> {
  const { status, body } = await get(path, timeoutMs);
  if (status === 200) return body;
  throw new Error(`${path} returned ${status}: ${body.slice(0, 300)}`);
}

export async function exists(path: string): Promise<boolean> {
  const { status, body } = await get(path, CALL_MS);
  if (status === 200 || status === 404) return status === 200;
  throw new Error(`${path} returned ${status}: ${body.slice(0, 300)}`);
}

export async function podsOf(namespace: string, selector: string): Promise<readonly Pod[]> {
  const path = `/api/v1/namespaces/${namespace}/pods?labelSelector=${encodeURIComponent(selector)}`;
  return (await look<{ readonly items: readonly Pod[] }>(path)).items;
}

export async function readConfigMap(name: string, namespace: string): Promise<Files> {
  const path = `/api/v1/namespaces/${namespace}/configmaps/${name}`;
  return (await look<{ readonly data: Files }>(path)).data;
}

export async function readSecret(name: string, namespace: string): Promise<Files> {
  const path = `/api/v1/namespaces/${namespace}/secrets/${name}`;
  const { data } = await look<{ readonly data: Files }>(path);
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)]));
}

function get(
  path: string,
  timeoutMs: number,
): Promise<{ readonly status: number; readonly body: string }> {
  return new Promise((resolve, reject) => {
    const options = { socketPath: readSession().api, path, timeout: timeoutMs, agent: false };
    const outgoing = request(options, (incoming) => {
      const chunks: Buffer[] = [];
      incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
      incoming.on('error', reject);
      incoming.on('end', () => {
        const body = Buffer.concat(chunks).toString('utf8');
        resolve({ status: incoming.statusCode ?? 0, body });
      });
    });
    outgoing.on('timeout', () =>
      outgoing.destroy(new Error(`${path}: no response for ${timeoutMs} ms`)),
    );
    outgoing.on('error', reject);
    outgoing.end();
  });
}
