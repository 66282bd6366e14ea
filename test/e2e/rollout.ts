// Observes which pods of the shared cluster restart.

import assert from 'node:assert/strict';
import { allPods, NAME, NAMESPACE, untilTrue } from './database.ts';
import { isReady, look, type Pod } from './kubernetes.ts';
import { seconds } from './load.ts';

/** Detects a rollout that stalls. On two slow cores, a pod takes about a minute. */
const POD_MS = 180_000;

interface StatefulSet {
  readonly status: { readonly updateRevision: string };
}

/** Maps each pod to a value that changes when the pod is recreated or a container restarts. */
export function incarnationsOf(pods: readonly Pod[]): Readonly<Record<string, string>> {
  return Object.fromEntries(
    pods.map(({ metadata, status }) => {
      const restarts = status.containerStatuses?.map(({ restartCount }) => restartCount);
      return [metadata.name, `${metadata.uid}, ${restarts} restarts`];
    }),
  );
}

/** Asserts that `change` replaces all pods, one at a time. Resolves with a line for the report. */
export async function rollOut(change: () => Promise<void>): Promise<string> {
  const old = new Set((await allPods()).map(({ metadata }) => metadata.uid));
  let mostAway = 0;
  await change();
  let tookMs = 0;
  for (let wanted = 1; wanted <= old.size; wanted += 1) {
    tookMs += await untilTrue(`${wanted} of ${old.size} pods are new`, {
      withinMs: POD_MS,
      problem: async () => {
        const present = (await allPods()).filter(isReady);
        mostAway = Math.max(mostAway, old.size - present.length);
        const { length } = present.filter(({ metadata }) => !old.has(metadata.uid));
        return length >= wanted ? '' : `${length} are new`;
      },
    });
  }
  assert.equal(mostAway, 1, 'Pods unavailable at the same time');
  return `${old.size} pods replaced in ${seconds(tookMs)}`;
}

function readSets(): Promise<readonly StatefulSet[]> {
  const sets = `/apis/apps/v1/namespaces/${NAMESPACE}/statefulsets`;
  return Promise.all(
    ['prophet', 'data'].map((part) => look<StatefulSet>(`${sets}/${NAME}-${part}`)),
  );
}

export async function readRevisions(): Promise<readonly string[]> {
  return (await readSets()).map(({ status }) => status.updateRevision);
}
