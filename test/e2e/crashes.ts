// The kubelet restarts a process that has crashed, so no other check would notice it.

import assert from 'node:assert/strict';
import { OPERATOR_NAMESPACE } from './chart.ts';
import { type Pod, readText } from './kubernetes.ts';
import { killedContainers } from './machines.ts';
import { operatorPods } from './operator-pods.ts';

interface Exit {
  readonly pod: string;
  readonly exitCode: number;
  readonly finishedAt: string;
}

/** The last exit of each pod's first container, unless the scenario has killed it. */
export function unplannedExits(pods: readonly Pod[]): readonly Exit[] {
  return pods.flatMap(({ metadata, status }) => {
    const exit = status.containerStatuses?.[0]?.lastState?.terminated;
    if (exit === undefined || killedContainers.has(exit.containerID)) return [];
    return [{ ...exit, pod: metadata.name }];
  });
}

/** A crash prints a stack. An operator also exits when it loses its Lease or its Node. */
export async function assertNoOperatorCrash(since: number): Promise<void> {
  for (const { pod, finishedAt } of unplannedExits(await operatorPods())) {
    if (Date.parse(finishedAt) < since) continue;
    const log = `/api/v1/namespaces/${OPERATOR_NAMESPACE}/pods/${pod}/log`;
    assert.doesNotMatch(await readText(`${log}?previous=true&tailLines=20`), /^ +at /m);
  }
}
