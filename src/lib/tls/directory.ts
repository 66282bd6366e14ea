// Reads the PEM files of a TLS directory. They are named as in a Kubernetes TLS Secret.

import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { MatrixError } from '../kernel/errors.ts';
import { textOf } from '../kernel/file-text.ts';

/** The contents of tls.crt, tls.key and ca.crt, as ASCII text. */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** Several times the size of a bundle of all public authorities. */
const FILE_BYTES_MAX = 1024 * 1024;

const READ_PROBLEMS: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist: the directory needs tls.crt, tls.key and ca.crt (see `mkv certs node`)',
  ENOTDIR: 'does not exist: --tls-dir must name a directory, not a file',
  EACCES: 'is not readable: give the user that runs the node permission to read it',
};

/** Rejects with INVALID_ARGUMENT. */
export async function readTlsFiles(directory: string): Promise<TlsFiles> {
  return {
    cert: await readNodeFile(directory, { name: 'tls.crt' }),
    key: await readNodeFile(directory, { name: 'tls.key' }),
    ca: await readNodeFile(directory, { name: 'ca.crt' }),
  };
}

/** Rejects with an error that does not name the file's purpose, so the caller translates it. */
export async function readPem(path: string): Promise<string> {
  const info = await stat(path);
  if (!info.isFile() || info.size > FILE_BYTES_MAX) throw new Error('not a file of up to 1MiB');
  // PEM is ASCII. Dropping other characters converts CRLF, and changes only comments.
  return textOf(await readFile(path)).replace(/[^\n -~]/g, '');
}

async function readNodeFile(
  directory: string,
  { name }: { readonly name: string },
): Promise<string> {
  try {
    return await readPem(join(directory, name));
  } catch (cause) {
    const { code = '', message }: NodeJS.ErrnoException =
      cause instanceof Error ? cause : new Error(String(cause));
    const problem = READ_PROBLEMS[code] ?? 'cannot be read';
    throw new MatrixError('INVALID_ARGUMENT', `${name} ${problem} (${message})`, { cause });
  }
}
