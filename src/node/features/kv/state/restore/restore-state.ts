// A shard's part in a restore. The state is replicated with the shard's counters, and all parts of
// a split inherit it.
//
//   unwritten ─begin─► begun ─load─► loading ─finish─► finished
//       │                ├────────────finish─────────────▲
//       │              abort
//       └─write, abort─► written
//
// No transition leads back, so a late duplicate of a command has no effect.

import {
  type ByteReader,
  type ByteWriter,
  readOneOf,
} from '../../../../../lib/kernel/byte-codec.ts';

export interface RestoreState {
  readonly phase: 'begun' | 'loading' | 'finished';
  readonly backupId: string;
}

/** `written`: the shard has applied a write that no restore preceded. */
export type ShardPhase = RestoreState | { readonly phase: 'unwritten' | 'written' };

export interface RestoreStep {
  readonly action: 'begin' | 'load' | 'finish' | 'abort';
  readonly backupId: string;
}

/** The position in this list is stored, so new entries go at the end. */
const PHASES: readonly RestoreState['phase'][] = ['begun', 'loading', 'finished'];

/** True while the shard rejects the reads and writes of clients. */
export function isRestoring(state: ShardPhase | undefined): state is RestoreState {
  return state?.phase === 'begun' || state?.phase === 'loading';
}

export function belongsTo(state: ShardPhase, backupId: string): boolean {
  return 'backupId' in state && state.backupId === backupId;
}

/** Whether the step has an effect on a shard in this phase. */
export function accepts(state: ShardPhase, { action, backupId }: RestoreStep): boolean {
  if (state.phase === 'unwritten') return action === 'begin' || action === 'abort';
  if (!isRestoring(state) || state.backupId !== backupId) return false;
  return action === 'abort' ? state.phase === 'begun' : action !== 'begin';
}

export function writeRestoreState(writer: ByteWriter, { phase, backupId }: RestoreState): void {
  writer.u8(PHASES.indexOf(phase)).text(backupId);
}

export function readRestoreState(reader: ByteReader): RestoreState {
  return { phase: readOneOf(reader, PHASES), backupId: reader.text() };
}
