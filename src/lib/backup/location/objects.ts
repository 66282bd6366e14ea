// Reads and writes single objects, with the checks that the storage cannot be trusted to make.

import { equalBytes } from '../../kernel/bytes.ts';
import { hasCode } from '../../kernel/errors.ts';
import { formatSize } from '../../kernel/quantity.ts';
import { corruptObject, missingObject } from '../backup-error.ts';
import type { BackupContext } from '../context.ts';

export type Storage = Pick<BackupContext, 'store' | 'signal'>;

/** Throws BackupError if the object is missing or too large. */
export async function readObject(
  { store, signal }: Storage,
  { object, bytesMax }: { readonly object: string; readonly bytesMax: number },
): Promise<Uint8Array> {
  const bytes = await store.get(object, bytesMax, signal).catch((error: unknown) => {
    if (!hasCode(error, 'TOO_LARGE')) throw error;
    throw corruptObject(object, `it is larger than ${formatSize(bytesMax)}`);
  });
  if (bytes === undefined) throw missingObject(object);
  return bytes;
}

/** Reads the object back, because some S3 servers ignore the checksum of an upload. */
export async function writeObject(
  storage: Storage,
  { object, bytes }: { readonly object: string; readonly bytes: Uint8Array },
): Promise<void> {
  await storage.store.put(object, bytes, storage.signal);
  if (equalBytes(await readObject(storage, { object, bytesMax: bytes.length }), bytes)) return;
  throw corruptObject(object, `${storage.store.location} returned other bytes than were written`);
}
