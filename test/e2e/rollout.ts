// Observes which pods of the shared cluster restart.

import assert from 'node:assert/strict';
import { allPods, NAME, NAMESPACE, untilTrue } from './database.ts';
import { isReady, look, type Pod } from './kubernetes.ts';
import { seconds } from './load.ts';

const ROLL_MS = 360_000;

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
  const tookMs = await untilTrue('all pods are new', {
    withinMs: ROLL_MS,
    problem: async () => {
      const present = (await allPods()).filter(isReady);
      mostAway = Math.max(mostAway, old.size - present.length);
      const left = present.filter(({ metadata }) => old.has(metadata.uid));
      return left.length === 0 && present.length === old.size ? '' : `${left.length} are old`;
    },
  });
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
