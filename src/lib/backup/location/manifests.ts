// Finds and reads the manifests of a location.

import { invalid, MatrixError } from '../../kernel/errors.ts';
import { asResult, BackupError, withAdvice } from '../backup-error.ts';
import type { BackupContext } from '../context.ts';
import {
  type BackupSummary,
  decodeManifest,
  decodeSummary,
  MANIFEST_BYTES_MAX,
  type Manifest,
} from '../format/manifest.ts';
import { backupNameOf, isBackupName, MANIFESTS, manifestObject } from '../format/object-names.ts';
import { readAhead } from '../tasks/read-ahead.ts';
import { readObject, type Storage } from './objects.ts';

export interface BackupChoice extends BackupContext {
  /** By default the newest backup. */
  readonly name?: string | undefined;
}

export interface UnreadableBackup {
  readonly name: string;
  readonly error: BackupError;
}

export interface StoredManifest {
  readonly name: string;
  readonly storedBytes: number;
}

/** Oldest first. */
export async function listManifests({ store, signal }: Storage): Promise<StoredManifest[]> {
  const manifests: StoredManifest[] = [];
  for await (const object of store.list(MANIFESTS, signal)) {
    const name = backupNameOf(object.name);
    if (name !== undefined) manifests.push({ name, storedBytes: object.sizeBytes });
  }
  return manifests.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Oldest first. */
export async function listBackupNames(storage: Storage): Promise<string[]> {
  return (await listManifests(storage)).map(({ name }) => name);
}

export async function readSummary(storage: Storage, name: string): Promise<BackupSummary> {
  return decodeSummary(await readBytes(storage, name), name);
}

/** Yields them in this order, each with its manifest or the reason why that is unreadable. */
export function readManifests(
  context: BackupContext,
  stored: readonly StoredManifest[],
): AsyncIterable<readonly [StoredManifest, Manifest | BackupError]> {
  return readAhead(stored, ({ name }) => readManifest(context, name).catch(asResult));
}

export async function readManifest(context: BackupContext, name: string): Promise<Manifest> {
  return decodeManifest(await readBytes(context, name), { name, key: context.key });
}

/** An unreadable newest backup is an error, because an older one would lose data silently. */
export async function openBackup(choice: BackupChoice): Promise<Manifest> {
  const { location } = choice.store;
  const name = choice.name ?? (await listBackupNames(choice)).at(-1);
  if (name === undefined) throw new MatrixError('NOT_FOUND', `${location} has no backups`);
  if (!isBackupName(name)) {
    throw invalid(`${JSON.stringify(name)} is not a backup name: see \`mkv backup list\``);
  }
  return readManifest(choice, name).catch((error: unknown) => {
    if (!(error instanceof BackupError)) throw error;
    if (error.reason === 'corrupt') {
      withAdvice('Choose another backup from `mkv backup list` with --backup')(error);
    }
    if (error.reason !== 'missing') throw error;
    throw new BackupError(`${location} has no backup ${name}: see \`mkv backup list\``, error);
  });
}

export function requireWholeCluster({ name, onlyKeyspaces }: BackupSummary): void {
  if (onlyKeyspaces === undefined) return;
  const text = `Backup ${name} holds only keyspaces: restore one with --keyspace, or choose another backup with --backup`;
  throw invalid(text);
}

function readBytes(storage: Storage, name: string): Promise<Uint8Array> {
  return readObject(storage, { object: manifestObject(name), bytesMax: MANIFEST_BYTES_MAX });
}
