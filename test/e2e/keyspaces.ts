// Waits for a MatrixKVKeyspace of the shared cluster.

import { until } from '../harness/until.ts';
import { NAMESPACE } from './database.ts';
import { type Condition, kubectl, look } from './kubernetes.ts';

const RESOURCES = `/apis/matrixkv.io/v1alpha1/namespaces/${NAMESPACE}/matrixkvkeyspaces`;

/** Resolves with the elapsed milliseconds. */
export function untilKeyspaceReady(name: string): Promise<number> {
  return until(
    { what: `keyspace ${name} is ready`, withinMs: 300_000, pollMs: 3_000 },
    async () => {
      // The kubelet updates mounted files about once a minute, and whenever their pod changes.
      const annotation = `matrixkv.io/e2e-refresh=${Date.now()}`;
      await kubectl('annotate', 'pods', '--all', '--overwrite', '-n', NAMESPACE, annotation);
      const { status } = await look<{ status: { conditions?: readonly Condition[] } }>(
        `${RESOURCES}/${name}`,
      );
      return status.conditions?.[0]?.status === 'True' ? '' : JSON.stringify(status);
    },
  );
}
