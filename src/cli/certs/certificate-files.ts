// Reads and writes the files of the directory of an authority, a node or a client.

import { open, rename, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { ignoring, reasonOf, systemCodeOf } from '../../lib/kernel/error-text.ts';
import { readPem } from '../../lib/tls/directory.ts';
import { certificateError, certificatesIn } from '../../lib/tls/pem.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { makeDirectory } from '../make-directory.ts';

type FileName = 'ca.crt' | 'ca.key' | 'tls.crt' | 'tls.key';

/** Returns undefined if the file does not exist. */
export async function readOptionalPem(
  directory: string,
  name: FileName,
): Promise<string | undefined> {
  const path = join(directory, name);
  try {
    return await readPem(path);
  } catch (error) {
    const code = systemCodeOf(error);
    if (code === 'ENOENT') return undefined;
    if (code === 'ENOTDIR') {
      throw new CliError(
        'failed',
        `${directory} is not a directory: pass the directory, not a file in it (${reasonOf(error)})`,
      );
    }
    throw new CliError('failed', `Cannot read ${path}: ${CliError.from(error).message}`);
  }
}

/** Returns the authorities that a client trusts, in PEM. */
export async function readTrusted(directory: string): Promise<string> {
  const pem = await readOptionalPem(directory, 'ca.crt');
  if (pem !== undefined && certificatesIn(pem).length > 0) return pem;
  const problem =
    pem === undefined
      ? 'does not exist'
      : `is not a list of PEM certificates${certificateError(pem)}`;
  throw usageError(
    `${join(directory, 'ca.crt')} ${problem}: --tls-dir must name a directory with the cluster's ca.crt`,
  );
}

/**
 * Writes all files before it renames the first into place. A full disk therefore leaves the old set
 * intact, and a running node never reads a partial file.
 */
export async function writePems(
  directory: string,
  files: Readonly<Partial<Record<FileName, string>>>,
): Promise<void> {
  const staged = Object.entries(files).map(([name, pem]) => {
    const path = join(directory, name);
    return { path, temporary: `${path}.new`, pem, mode: name.endsWith('.key') ? 0o600 : 0o644 };
  });
  try {
    const isNew = await makeDirectory(resolve(directory), 0o700);
    // The default directories are in the current one, which is often a Git working tree.
    if (isNew) await writeFile(join(directory, '.gitignore'), '*.key\n');
    for (const { temporary, pem, mode } of staged) {
      // A leftover file would keep its own mode.
      await rm(temporary, { force: true });
      await using file = await open(temporary, 'wx', mode);
      // A certificate is public, although the umask is not. Some file systems have fixed modes.
      await file.chmod(mode).catch(ignoring('EPERM', 'ENOTSUP'));
      await file.writeFile(pem);
      await file.sync();
    }
    for (const { temporary, path } of staged) await rename(temporary, path);
  } catch (error) {
    await Promise.allSettled(staged.map(({ temporary }) => rm(temporary, { force: true })));
    throw new CliError('failed', `Cannot write to ${directory}: ${CliError.from(error).message}`);
  }
}
