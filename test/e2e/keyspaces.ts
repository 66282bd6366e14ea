// Creates and waits for a MatrixKVKeyspace of the shared cluster.

import { until } from '../harness/until.ts';
import { NAME, NAMESPACE } from './database.ts';
import { apply, type Condition, look } from './kubernetes.ts';

/** Does not wait. */
export async function applyKeyspace(
  name: string,
  namespace = NAMESPACE,
  spec: object = {},
): Promise<void> {
  const kind = { apiVersion: 'matrixkv.io/v1alpha1', kind: 'MatrixKVKeyspace' };
  const cluster = namespace === NAMESPACE ? NAME : `${NAMESPACE}/${NAME}`;
  await apply({ ...kind, metadata: { name, namespace }, spec: { cluster, ...spec } });
}

/** Resolves with the elapsed milliseconds. */
export function untilKeyspaceReady(name: string, namespace = NAMESPACE): Promise<number> {
  const path = `/apis/matrixkv.io/v1alpha1/namespaces/${namespace}/matrixkvkeyspaces/${name}`;
  return until({ what: `keyspace ${name} is ready`, withinMs: 300_000, pollMs: 250 }, async () => {
    const { status } = await look<{ status?: { conditions?: readonly Condition[] } }>(path);
    return status?.conditions?.[0]?.status === 'True' ? '' : JSON.stringify(status ?? {});
  });
}
