// The description of a targeted scenario: its load, its settings and the faults that it repeats.

import type { Fault } from '../faults/faults.ts';
import type { Scene } from '../scenario.ts';

export interface TargetedScenario {
  /** Its faults happen at fixed times, in addition to the strikes. */
  readonly scene: Omit<Scene, 'seed'>;
  /** Groups of simultaneous faults. The run repeatedly injects one of them. */
  readonly strikes: readonly (readonly Fault[])[];
  /** The time of the first group. Defaults to just after the cluster has formed. */
  readonly fromMs?: number;
  /** The longest gap between two groups. */
  readonly gapMsMax: number;
}
