// Keeps objects as files under a directory. A write goes to a temporary file, which is synced and
// renamed, and then the directory is synced.

import { constants } from 'node:fs';
import { chmod, mkdir, open, readdir, rename, rm, rmdir, stat, unlink } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { ignoring, systemCodeOf } from '../../kernel/error-text.ts';
import { type ErrorCode, invalid, MatrixError } from '../../kernel/errors.ts';
import type { Random } from '../../kernel/random.ts';
import type { ObjectStore, StoredObject } from '../api/object-store.ts';
import { corruptObject } from '../backup-error.ts';
import { CHANGES, newTemporaryObject } from '../format/object-names.ts';
import { throwIfCancelled } from '../tasks/cancellation.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';

/** Setgid and group-writable, as Kubernetes makes a volume for a pod with `fsGroup`. */
const SHARED_BITS = 0o2020;
/** Concurrent system calls of one listing or delete, to hide a network file system's latency. */
const CALLS_MAX = 16;

const PROBLEMS: Readonly<Record<string, readonly [ErrorCode, string?]>> = {
  ENOSPC: ['DISK_FULL', 'the disk is full'],
  EDQUOT: ['DISK_FULL', 'the disk quota is used up'],
  EROFS: ['PERMISSION_DENIED'],
  EACCES: ['PERMISSION_DENIED'],
  EPERM: ['PERMISSION_DENIED'],
  ENOTDIR: ['INVALID_ARGUMENT', 'a part of the path is not a directory'],
};

/** Tells the failures of the file system from those of the cluster. */
export class DirectoryError extends MatrixError {}

export class DirectoryStore implements ObjectStore {
  readonly location: string;
  readonly #random: Random;
  /** The directories that are known to be durable, and whether each is shared with its group. */
  readonly #directories = new Map<string, Promise<boolean>>();

  /** The first write creates the directory. */
  constructor({ path, random }: { readonly path: string; readonly random: Random }) {
    this.location = resolve(path);
    this.#random = random;
  }

  async put(name: string, bytes: Uint8Array, signal?: AbortSignal): Promise<void> {
    throwIfCancelled(signal);
    const path = this.#pathOf(name);
    const temporary = this.#pathOf(newTemporaryObject(name, this.#random));
    try {
      const isShared = await this.#prepare(dirname(path));
      await writeNewFile(temporary, { bytes, isShared });
      await rename(temporary, path);
      await syncDirectory(dirname(path));
    } catch (error) {
      await rm(temporary, { force: true }).catch(() => {
        // A prune deletes the leftover temporary file later.
      });
      // A prune may have removed a folder.
      this.#directories.clear();
      throw translate(error, `write ${path}`);
    }
  }

  async get(name: string, bytesMax: number, signal?: AbortSignal): Promise<Uint8Array | undefined> {
    throwIfCancelled(signal);
    const path = this.#pathOf(name);
    try {
      // Without O_NONBLOCK, opening a named pipe would hang.
      await using file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
      const stats = await file.stat();
      if (!stats.isFile()) return undefined;
      if (stats.size > bytesMax) {
        throw new MatrixError('TOO_LARGE', `${path} has more than ${bytesMax} bytes`);
      }
      const bytes = Buffer.allocUnsafe(stats.size);
      let length = 0;
      while (length < bytes.length) {
        const { bytesRead } = await file.read(bytes, length, bytes.length - length, length);
        if (bytesRead === 0) break;
        length += bytesRead;
      }
      return bytes.subarray(0, length);
    } catch (error) {
      if (systemCodeOf(error) === 'ENOENT') return undefined;
      // This is how a bad sector, or a file system with checksums, reports damage.
      if (systemCodeOf(error) === 'EIO') throw corruptObject(name, 'the disk cannot read it (EIO)');
      throw translate(error, `read ${path}`);
    }
  }

  async *list(prefix: string, signal?: AbortSignal, startAfter = ''): AsyncIterable<StoredObject> {
    const names = (await this.#entries(prefix, signal))
      .map((entry) => prefix + entry)
      .filter((name) => name > startAfter)
      .sort();
    for (let at = 0; at < names.length; at += CALLS_MAX) {
      throwIfCancelled(signal);
      const batch = names.slice(at, at + CALLS_MAX);
      const objects = await Promise.all(batch.map((name) => this.#describe(name)));
      for (const [index, name] of batch.entries()) {
        const object = objects[index];
        if (object !== undefined) yield object;
        else if (name.endsWith('/')) yield* this.list(name, signal);
      }
    }
  }

  async folders(prefix: string, signal?: AbortSignal): Promise<string[]> {
    const folders = (await this.#entries(prefix, signal)).filter((entry) => entry.endsWith('/'));
    return folders.map((folder) => folder.slice(0, -1)).sort();
  }

  delete(name: string, signal?: AbortSignal, beforeAttempt?: () => void): Promise<void> {
    return this.deleteMany([name], signal, beforeAttempt);
  }

  async deleteMany(
    names: readonly string[],
    signal?: AbortSignal,
    beforeAttempt?: () => void,
  ): Promise<void> {
    const items = names.map((name) => this.#pathOf(name));
    const changed = new Set<string>();
    try {
      await forEachConcurrently({ items, tasksMax: CALLS_MAX, signal }, async (path) => {
        beforeAttempt?.();
        try {
          await unlink(path);
          changed.add(dirname(path));
        } catch (error) {
          if (systemCodeOf(error) !== 'ENOENT') throw translate(error, `delete ${path}`);
        }
      });
    } finally {
      // Otherwise a crash could bring back a manifest whose chunks are gone.
      await forEachConcurrently(
        { items: changed, tasksMax: CALLS_MAX, signal: undefined },
        (path) => syncDirectory(path).catch(failing(`delete from ${path}`)),
      );
    }
    // The folders of a timeline would keep the name of an erased keyspace.
    for (const path of changed) {
      if (dirname(dirname(path)) !== join(this.location, CHANGES.slice(0, -1))) continue;
      for (const folder of [path, dirname(path)]) {
        await rmdir(folder)
          .catch(ignoring('ENOTEMPTY', 'EEXIST', 'ENOENT'))
          .catch(failing(`delete ${folder}`));
      }
    }
  }

  close(): void {}

  /** The names inside a folder. Those of folders end in a slash, so that they sort as in S3. */
  async #entries(prefix: string, signal: AbortSignal | undefined): Promise<string[]> {
    throwIfCancelled(signal);
    const path = this.#pathOf(prefix.slice(0, -1));
    const entries = await readdir(path, { withFileTypes: true })
      .catch(ignoring('ENOENT'))
      .catch(failing(`list ${path}`));
    return (entries ?? [])
      .filter((entry) => !entry.isDirectory() || isObjectName(entry.name))
      .map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name));
  }

  async #describe(name: string): Promise<StoredObject | undefined> {
    if (name.endsWith('/')) return undefined;
    const path = join(this.location, name);
    // The file may have been deleted or renamed since the directory was read.
    const stats = await stat(path)
      .catch(ignoring('ENOENT'))
      .catch(failing(`list ${dirname(path)}`));
    return stats?.isFile() ? { name, sizeBytes: stats.size, modifiedAt: stats.mtimeMs } : undefined;
  }

  #pathOf(name: string): string {
    if (isObjectName(name)) return join(this.location, name);
    throw invalid(`${JSON.stringify(name)} is not an object name`);
  }

  /** Concurrent writes share one promise, so that none returns before its directory is durable. */
  #prepare(directory: string): Promise<boolean> {
    let prepared = this.#directories.get(directory);
    if (prepared === undefined) {
      prepared = this.#create(directory).catch((error: unknown) => {
        this.#directories.delete(directory);
        throw error;
      });
      this.#directories.set(directory, prepared);
    }
    return prepared;
  }

  async #create(directory: string): Promise<boolean> {
    const stats = await stat(directory).catch(ignoring('ENOENT'));
    if (stats !== undefined) return (stats.mode & SHARED_BITS) === SHARED_BITS;
    const parent = dirname(directory);
    const isShared = await this.#prepare(parent);
    await mkdir(directory, 0o700).catch(ignoring('EEXIST'));
    // Another user may have created it just now, and some network file systems have fixed modes.
    if (isShared) await chmod(directory, 0o2770).catch(ignoring('EPERM', 'ENOTSUP'));
    await syncDirectory(parent);
    return isShared;
  }
}

function isObjectName(name: string): boolean {
  return name.split('/').every((part) => !/^\.{0,2}$|[\\\0]/.test(part));
}

async function writeNewFile(
  path: string,
  { bytes, isShared }: { readonly bytes: Uint8Array; readonly isShared: boolean },
): Promise<void> {
  await using file = await open(path, 'wx', 0o600);
  if (isShared) await file.chmod(0o660).catch(ignoring('EPERM', 'ENOTSUP'));
  await file.writeFile(bytes);
  await file.sync();
}

async function syncDirectory(path: string): Promise<void> {
  await using directory = await open(path, 'r');
  // Windows and some network file systems cannot sync a directory.
  await directory.sync().catch(ignoring('EINVAL', 'ENOTSUP', 'EPERM'));
}

function failing(action: string): (error: unknown) => never {
  return (error) => {
    throw translate(error, action);
  };
}

function translate(error: unknown, action: string): MatrixError {
  if (error instanceof MatrixError) return error;
  const { text } = MatrixError.from(error);
  const [code, problem] = PROBLEMS[systemCodeOf(error)] ?? ['UNAVAILABLE'];
  const reason = problem === undefined ? text : `${problem} (${text})`;
  return new DirectoryError(code, `Cannot ${action}: ${reason}`, { cause: error });
}
