// The file of an export. It has a temporary name until it is complete. That name depends on the
// prefix and the keyspace, so that an export never continues one that selected other keys. A lock
// keeps two running exports from sharing it.

import { createHash } from 'node:crypto';
import type { Stats } from 'node:fs';
import { type FileHandle, lstat, open, rename, rm } from 'node:fs/promises';
import { compareBytes } from '../../lib/kernel/bytes.ts';
import { ignoring } from '../../lib/kernel/error-text.ts';
import { usageError } from '../exit-codes.ts';
import { type FileLock, tryLockFile } from '../file-lock.ts';
import { readOrigin, removeOrigin, writeOrigin } from './export-origin.ts';
import { InputError } from './input-error.ts';
import { JsonLinesReader } from './json-lines.ts';

export interface ExportFileOptions {
  readonly path: string;
  readonly prefix: string;
  readonly keyspace?: string;
  /** Undefined for a keyspace, and if the cluster has not identified itself. */
  readonly instanceId: string | undefined;
  readonly snapshot: boolean;
  readonly resume?: boolean;
  readonly force?: boolean;
}

/** What an earlier run has written. */
export interface EarlierPart {
  readonly keys: number;
  readonly bytes: number;
  readonly lastKey: Uint8Array | undefined;
}

interface OpenPartial {
  readonly handle: FileHandle;
  readonly earlier: EarlierPart;
}

export const NO_EARLIER_PART: EarlierPart = { keys: 0, bytes: 0, lastKey: undefined };

/** Only the owner may read an export, because values may be secrets. */
const OWNER_ONLY = 0o600;
const PREFIX_HASH_LENGTH = 8;

export class ExportFile implements AsyncDisposable {
  readonly #options: ExportFileOptions;
  readonly #handle: FileHandle;
  readonly #lock: FileLock;
  readonly earlier: EarlierPart;

  private constructor(
    options: ExportFileOptions,
    opened: OpenPartial & { readonly lock: FileLock },
  ) {
    this.#options = options;
    this.#handle = opened.handle;
    this.#lock = opened.lock;
    this.earlier = opened.earlier;
  }

  static async open(options: ExportFileOptions): Promise<ExportFile> {
    await checkReplaceable(options);
    const partial = partialPathOf(options);
    const lock = await tryLockFile(`${partial}.lock`);
    if (lock === undefined) {
      throw usageError(`Another export is writing ${partial}: wait for it, or name another file`);
    }
    try {
      return new ExportFile(options, { ...(await openPartial(options)), lock });
    } catch (error) {
      await lock.release();
      throw error;
    }
  }

  get partialPath(): string {
    return partialPathOf(this.#options);
  }

  /** If false, the file is deleted after a failure, because no later run could continue it. */
  get isResumable(): boolean {
    return this.#options.instanceId !== undefined;
  }

  append(text: string): Promise<void> {
    return this.#handle.appendFile(text);
  }

  /** Gives the file its final name. */
  async complete(): Promise<void> {
    await this.#handle.sync();
    await this.#handle.close();
    // Check again, because another file may have appeared at the path during the export.
    await checkReplaceable(this.#options);
    await rename(this.partialPath, this.#options.path);
    await removeOrigin(this.partialPath);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.#handle.close();
      if (!this.isResumable) await rm(this.partialPath, { force: true });
    } finally {
      await this.#lock.release();
    }
  }
}

async function openPartial(options: ExportFileOptions): Promise<OpenPartial> {
  const { instanceId, snapshot, resume = false } = options;
  const partial = partialPathOf(options);
  await (resume ? checkResumable(partial, options) : checkDiscardable(partial, options));
  // The point in time of the earlier lines is gone, so a snapshot cannot keep them.
  const continues = resume && !snapshot;
  if (!continues) await rm(partial, { force: true });
  const earlier = continues ? await cutToCompleteLines(partial) : NO_EARLIER_PART;
  if (instanceId === undefined) await removeOrigin(partial);
  else await writeOrigin(partial, { instanceId, isSnapshot: snapshot });
  return { handle: await open(partial, continues ? 'a' : 'ax', OWNER_ONLY), earlier };
}

async function checkResumable(partial: string, options: ExportFileOptions): Promise<void> {
  if ((await statsOf(partial)) === undefined) {
    const text = `There is no incomplete export with this prefix to resume: ${partial} does not exist`;
    throw usageError(text);
  }
  const origin = await readOrigin(partial);
  if (origin === undefined || origin.instanceId !== options.instanceId) {
    const isKnown = origin !== undefined && options.instanceId !== undefined;
    const whose = isKnown ? 'has the keys of another cluster' : 'may be from another cluster';
    throw usageError(`${partial} ${whose}: start again with --force instead of --resume`);
  }
  if (options.snapshot && !origin.isSnapshot) {
    const text = `${partial} shows several points in time: continue it with --no-snapshot, or start again with --force instead of --resume`;
    throw usageError(text);
  }
}

/** The rest of a snapshot or a keyspace is not worth keeping, because a new run reads all again. */
async function checkDiscardable(partial: string, options: ExportFileOptions): Promise<void> {
  if (options.force === true || options.keyspace !== undefined) return;
  if ((await statsOf(partial)) === undefined || (await readOrigin(partial))?.isSnapshot) return;
  const text = `${partial} is an incomplete export: continue it with --resume --no-snapshot, or start again with --force`;
  throw usageError(text);
}

function partialPathOf({ path, prefix, keyspace }: ExportFileOptions): string {
  const selection = keyspace === undefined ? prefix : `${keyspace}\0${prefix}`;
  const hash = createHash('sha256').update(selection).digest('hex').slice(0, PREFIX_HASH_LENGTH);
  return selection === '' ? `${path}.partial` : `${path}.${hash}.partial`;
}

async function checkReplaceable({ path, force }: ExportFileOptions): Promise<void> {
  const stats = await statsOf(path);
  if (stats === undefined) return;
  // The rename would replace the device, pipe or link itself.
  if (!stats.isFile()) {
    throw usageError(`${path} is not a regular file: name a file, or redirect standard output`);
  }
  if (force !== true) throw usageError(`${path} exists: replace it with --force`);
}

async function statsOf(path: string): Promise<Stats | undefined> {
  return await lstat(path).catch(ignoring('ENOENT'));
}

/** Checks every line, because a crash of the machine can also corrupt earlier ones. */
async function cutToCompleteLines(path: string): Promise<EarlierPart> {
  await using handle = await open(path, 'r+');
  let lastKey: Uint8Array | undefined;
  let keys = 0;
  let bytes = 0;
  const reader = new JsonLinesReader({
    resumeAfter: 0,
    emit: ({ key }) => {
      if (lastKey !== undefined && compareBytes(lastKey, key) >= 0) {
        throw new InputError('its key is out of order');
      }
      lastKey = key;
      keys += 1;
    },
  });
  try {
    for await (const chunk of handle.createReadStream({ autoClose: false })) {
      reader.push(chunk);
      bytes += chunk.length;
    }
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    const problem = `Line ${reader.position + 1} of ${path} is invalid: ${error.message}`;
    throw usageError(`${problem}. Start again with --force instead of --resume`);
  }
  bytes -= reader.unfinishedBytes;
  await handle.truncate(bytes);
  return { keys, bytes, lastKey };
}
