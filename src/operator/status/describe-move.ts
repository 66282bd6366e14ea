// Describes the current step of an operation, for the message of the Progressing condition.

import type { OperationType } from '../cluster/custom-resource.ts';
import type { Move, Step } from '../policies/policy.ts';

const STEPS: Readonly<Record<Step, string>> = {
  Adding: 'adding the member to Prophet',
  Blocked: 'waiting for a correction of the spec',
  CatchingUp: 'the new member is catching up',
  Draining: 'draining the store',
  Leaving: 'the member is leaving Prophet',
  RecreatingPod: 'recreating the pod',
  Removing: 'removing the member from Prophet',
  ReplacingMember: 'replacing the member',
  ReplacingVolume: 'replacing the volume',
  Restarting: 'restarting the pod',
  StoppingPod: 'stopping the pod of the removed member',
  TakingBack: 'cancelling the drain of the store',
  Waiting: 'waiting',
  WaitingForHuman: 'waiting for an administrator',
  WaitingForPod: 'waiting for the pod of the new member',
  WaitingForPods: 'waiting for other pods',
};

const GOALS: Readonly<Record<OperationType, string>> = {
  ScaleIn: 'drain the store',
  Upgrade: 'restart the pod',
  Replace: 'replace the store',
  MoveVolume: 'move the data',
  AddMember: 'add the member',
  RemoveMember: 'remove the member',
  ReplaceMember: 'replace the member',
};

export function describeMove({ operation: { type, pod, step }, waitsFor }: Move): string {
  return `${pod}: ${waitsFor === '' ? STEPS[step] : `waiting to ${GOALS[type]}: ${waitsFor}`}`;
}
