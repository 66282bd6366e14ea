// The directory of a local cluster: its layout, and the checks that protect unrelated files. A
// directory that contains other files is never used, and --reset never empties it.

import { readdir, rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { messageOf, systemCodeOf } from '../../lib/kernel/error-text.ts';
import { CliError } from '../exit-codes.ts';
import { makeDirectory } from '../make-directory.ts';
import { clusterFileOf, type LocalCluster, readCluster, writeAtomically } from './cluster-file.ts';

export const DEFAULT_DIRECTORY = './.matrixkv';
const LOCK_FILE = 'supervisor.lock';

export function dataDirectoryOf(directory: string, name: string): string {
  return join(directory, name);
}

export function logFileOf(directory: string, name: string): string {
  return join(directory, `${name}.log`);
}

/** Holds the authority of `mkv local --tls`. A reset keeps it, so clients keep their trust. */
export function authorityDirectoryOf(directory: string): string {
  return join(directory, 'tls');
}

/** The `--tls-dir` for commands. With authentication, it holds an admin certificate. */
export function clientDirectoryOf(
  directory: string,
  { isAuth }: Pick<LocalCluster, 'isAuth'>,
): string {
  return isAuth === true ? tlsDirectoryOf(directory, 'admin') : authorityDirectoryOf(directory);
}

export function tlsDirectoryOf(directory: string, name: string): string {
  return join(authorityDirectoryOf(directory), name);
}

export function runFileOf(directory: string): string {
  return join(directory, 'run.json');
}

/** The file that a supervisor locks for exclusive use of the directory. */
export function lockFileOf(directory: string): string {
  return join(directory, LOCK_FILE);
}

/** Creates the directory if it is missing. Rejects one that contains unrelated files. */
export async function openDirectory(directory: string): Promise<LocalCluster | undefined> {
  const cluster = await readExisting(directory);
  try {
    await makeDirectory(resolve(directory));
  } catch (error) {
    throw cannotWrite(directory, error);
  }
  return cluster;
}

/** Opens the directory and verifies that it is writable, before any node starts. */
export async function claimDirectory(directory: string): Promise<LocalCluster | undefined> {
  const cluster = await openDirectory(directory);
  try {
    const probe = join(directory, '.probe');
    await writeAtomically(probe, '');
    await rm(probe);
  } catch (error) {
    throw cannotWrite(directory, error);
  }
  return cluster;
}

export function cannotWrite(directory: string, error: unknown): CliError {
  return new CliError(
    'failed',
    `Cannot write to the directory ${directory} (${messageOf(error)}): choose another with --dir`,
  );
}

/** Returns undefined if the directory is missing or empty. */
async function readExisting(directory: string): Promise<LocalCluster | undefined> {
  const entries = await listEntries(directory);
  if (entries.length === 0) return undefined;
  const cluster = await readCluster(directory);
  if (cluster !== undefined) return cluster;
  // An interrupted first start may have left some of our own files.
  const isOwn = (entry: string): boolean => entry === LOCK_FILE || OWN_LEFTOVERS.includes(entry);
  const foreign = entries.find((entry) => !isOwn(entry) && !isSystemEntry(entry));
  if (foreign === undefined) return undefined;
  throw new CliError(
    'failed',
    `The directory ${directory} contains files (such as ${foreign}) but no cluster.json, so it is not a MatrixKV directory: ` +
      'choose another with --dir',
  );
}

const OWN_LEFTOVERS: readonly string[] = [
  '.probe',
  '.probe.new',
  'cluster.json.new',
  'control.sock',
  'run.json',
  'run.json.new',
];

/** File systems, file managers and Git users put these into an empty directory. Never deleted. */
const SYSTEM_ENTRIES: readonly RegExp[] = [
  /^(?:lost\+found|\.snapshots?|\.zfs|\.Trash-\d+|\.directory)$/,
  /^(?:\.DS_Store|\.Trashes|\.fseventsd|\.Spotlight-V100|\.TemporaryItems|\._.+)$/,
  /^(?:Thumbs\.db|desktop\.ini|System Volume Information|\$RECYCLE\.BIN)$/i,
  /^\.(?:gitkeep|keep|gitignore)$/,
];

function isSystemEntry(name: string): boolean {
  return SYSTEM_ENTRIES.some((pattern) => pattern.test(name));
}

async function listEntries(directory: string): Promise<readonly string[]> {
  try {
    return await readdir(directory);
  } catch (error) {
    if (systemCodeOf(error) === 'ENOENT') return [];
    throw new CliError(
      'failed',
      `Cannot use ${directory} as a directory (${messageOf(error)}): choose another with --dir`,
    );
  }
}

/**
 * Deletes the data of a stopped node. The directory is renamed first, so that an interrupted
 * deletion cannot leave a partial store where the node expects a complete one.
 */
export async function deleteData(directory: string, name: string): Promise<void> {
  const discarded = join(directory, `${name}.discarded`);
  try {
    await rm(discarded, { recursive: true, force: true });
    await rename(dataDirectoryOf(directory, name), discarded);
    await rm(discarded, { recursive: true, force: true });
  } catch (error) {
    if (systemCodeOf(error) === 'ENOENT') return;
    throw new CliError('failed', `Cannot delete the data of ${name}: ${messageOf(error)}`);
  }
}

/**
 * Deletes the files of the local cluster and nothing else. The lock file stays while it is held.
 * cluster.json is deleted last, so that an interrupted reset can be repeated.
 */
export async function resetDirectory(directory: string): Promise<void> {
  const cluster = await readExisting(directory);
  if (cluster === undefined) return;
  try {
    for (const { name } of cluster.nodes) {
      await deleteData(directory, name);
      await rm(logFileOf(directory, name), { force: true });
    }
    for (const leftover of OWN_LEFTOVERS) await rm(join(directory, leftover), { force: true });
    await rm(clusterFileOf(directory));
  } catch (error) {
    throw new CliError('failed', `Cannot reset ${directory}: ${messageOf(error)}`);
  }
}
