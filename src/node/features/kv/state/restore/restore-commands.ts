// The commands of a restore. They are idempotent, so they have no session. `restore-state.ts`
// defines when each one takes effect.

import { ByteReader, DecodeError } from '../../../../../lib/kernel/byte-codec.ts';
import { commandWriter, KIND, kindOf } from '../commands.ts';

export type RestoreChange = { readonly backupId: string } & (
  | { readonly action: 'begin'; readonly versionFloor: number }
  /** `entries` is the output of `encodeEntries`, in ascending key order. */
  | { readonly action: 'load'; readonly entries: Uint8Array }
  | { readonly action: 'finish' }
  | { readonly action: 'abort' }
);

export type RestoreCommand = RestoreChange & { readonly generation: number };

/** The position in this list is stored, so new entries go at the end. */
const ACTIONS: readonly RestoreChange['action'][] = ['begin', 'load', 'finish', 'abort'];
const HEADER_BYTES = 3 + 8 + 4;

export function encodeRestoreCommand(command: RestoreCommand): Uint8Array {
  const { action, generation, backupId } = command;
  const payloadBytes = action === 'load' ? command.entries.length : 8;
  const writer = commandWriter(KIND.restore, HEADER_BYTES + backupId.length + payloadBytes);
  writer.u8(ACTIONS.indexOf(action)).u64(generation).text(backupId);
  if (action === 'begin') writer.u64(command.versionFloor);
  if (action === 'load') writer.raw(command.entries);
  return writer.finish();
}

/** Throws DecodeError. The entries of a load are a view of `bytes`, and are not validated. */
export function decodeRestoreCommand(bytes: Uint8Array): RestoreCommand {
  const action = kindOf(bytes) === KIND.restore ? ACTIONS[bytes[2] ?? -1] : undefined;
  if (action === undefined) throw new DecodeError('Unknown restore command');
  const reader = new ByteReader(bytes, 3);
  const header = { generation: reader.u64(), backupId: reader.text() };
  if (action === 'load') return { action, ...header, entries: reader.rest() };
  const command: RestoreCommand =
    action === 'begin' ? { action, ...header, versionFloor: reader.u64() } : { action, ...header };
  reader.end();
  return command;
}
