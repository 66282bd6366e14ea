// The promises, in the order in which they are tested, each in a file of its own. The cluster is
// whole before and after each, so that any of them can be tested alone.

import { fileURLToPath } from 'node:url';

export const PROMISES = {
  install: 'installed by its chart, and a cluster is ready within a minute',
  'from-release':
    'operator and nodes are upgraded from the previous release without a failed operation',
  failover: 'a leader that is deleted or killed is replaced at once',
  volume: 'a lost volume is made up for',
  operators: 'the operator may die in the middle of its work, and only one of two leads',
  upgrade: 'a changed option reaches all pods, one after the other, without a failed operation',
  scale: 'from four data pods to five, and back',
  'wrong-image': 'a version that does not exist is told, and harms nobody',
  partition: 'a machine that is cut off does no harm, and comes back',
  machine: 'the spare takes over from a dead machine, which is cleaned when it comes back',
  gone: 'a machine that never returns costs a volume and nothing else, although the operator dies over it',
  member: 'a Prophet member that lost its volume is replaced without a failed operation',
  'prophet-scale':
    'from one Prophet member to three and back; the founder never starts a second cluster',
  recover: 'deploy/recover.sh restores a cluster that lost the majority of Prophet',
  uninstall: 'clusters outlive the operator and its chart',
} as const;

export type PromiseName = keyof typeof PROMISES;

export const PROMISE_NAMES = Object.keys(PROMISES) as readonly PromiseName[];

/** What CI runs. Together they must take at most 10 minutes on two cores. */
export const CORE: readonly PromiseName[] = [
  'install',
  'from-release',
  'failover',
  'volume',
  'member',
  'uninstall',
];

export function fileOf(name: PromiseName): string {
  return fileURLToPath(new URL(`scenarios/${name}.test.ts`, import.meta.url));
}
