// Faults for the Nodes of a kind cluster, which are containers: a Node can be stopped, or
// partitioned while it keeps running. The caller must undo each fault.

import { must } from '../../src/lib/kernel/assert.ts';
import { run } from './command.ts';
import type { Pod } from './kubernetes.ts';

/** Drops all incoming and outgoing packets of a Node. */
const CUT = `table inet cut {
  chain in { type filter hook prerouting priority -400; iifname "eth*" drop; }
  chain out { type filter hook postrouting priority 400; oifname "eth*" drop; }
}`;

export async function stopMachine(name: string): Promise<void> {
  await run(['docker', 'stop', '--time', '1', name]);
}

export async function startMachine(name: string): Promise<void> {
  await run(['docker', 'start', name]);
}

export async function cutOff(name: string): Promise<void> {
  await run(['docker', 'exec', '--interactive', name, 'nft', '-f', '-'], { input: CUT });
}

export async function reconnect(name: string): Promise<void> {
  await run(['docker', 'exec', name, 'nft', 'delete', 'table', 'inet', 'cut']);
}

/** The containers that `killProgram` has killed. */
export const killedContainers = new Set<string>();

/** Sends SIGKILL to the process of a pod's first container, like the OOM killer. */
export async function killProgram({ metadata, spec, status }: Pod): Promise<void> {
  const machine = must(spec.nodeName, `${metadata.name} has a Node`);
  const containerId = must(status.containerStatuses?.[0]?.containerID, `${metadata.name} runs`);
  killedContainers.add(containerId);
  const kill = ['ctr', '--namespace', 'k8s.io', 'task', 'kill', '--signal', 'SIGKILL'];
  await run(['docker', 'exec', machine, ...kill, containerId.replace('containerd://', '')]);
}
