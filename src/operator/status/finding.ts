// The part of a condition that a reconcile observes: its status, reason and message.

import type { ClusterCondition } from '../cluster/custom-resource.ts';

export interface Finding {
  readonly status: ClusterCondition['status'];
  readonly reason: string;
  readonly message: string;
}

export function unknown({ reason, message }: Omit<Finding, 'status'>): Finding {
  return { status: 'Unknown', reason, message };
}

export function yes(reason: string, message: string): Finding {
  return { status: 'True', reason, message };
}

export function no(reason: string, message: string): Finding {
  return { status: 'False', reason, message };
}
