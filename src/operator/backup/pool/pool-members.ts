// Remembers the last state of each backup in a pool, so that a backup is reconciled only when that
// has changed.

import type { ObjectKey } from '../../kube/kube-client.ts';
import { formatKey, keyOf } from '../../kube/object-key.ts';
import { hashOf } from '../../objects/hash.ts';
import type { Finding } from '../../status/finding.ts';
import { savedStateOf } from '../reports/saved-state.ts';
import type { MatrixKVBackup } from '../resources.ts';
import type { MemberState } from './pool-controller.ts';

export class PoolMembers {
  readonly #states = new Map<string, MemberState>();

  /** Undefined until the pool has been reconciled with this spec. */
  processOf(backup: MatrixKVBackup): Finding | undefined {
    const state = this.#states.get(formatKey(keyOf(backup)));
    return state && specOf(state.backup) === specOf(backup) ? state.process : undefined;
  }

  /** Returns whether the backup's conditions may have changed. */
  update(state: MemberState): boolean {
    const key = formatKey(keyOf(state.backup));
    const last = this.#states.get(key);
    this.#states.set(key, state);
    return last === undefined || digestOf(last) !== digestOf(state);
  }

  forget(key: ObjectKey): void {
    this.#states.delete(formatKey(key));
  }
}

function specOf({ metadata }: MatrixKVBackup): string {
  return `${metadata.uid} ${metadata.generation}`;
}

function digestOf({ backup, process, report }: MemberState): string {
  const { ready, period } = savedStateOf(report);
  return hashOf([specOf(backup), process, ready, period?.gaplessFrom]);
}
