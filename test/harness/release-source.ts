// The source of an earlier release, from Git history.

import { execFile } from 'node:child_process';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const execute = promisify(execFile);
const ROOT = join(import.meta.dirname, '../..');

/** Extracts into a temporary directory, which disposal removes. */
export async function extractSource(
  commit: string,
): Promise<AsyncDisposable & { readonly path: string }> {
  const source = await mkdtempDisposable(join(tmpdir(), 'matrixkv-release-'));
  const archive = join(source.path, 'source.tar');
  await execute('git', ['-C', ROOT, 'archive', '--output', archive, commit]);
  await execute('tar', ['--extract', '--file', archive, '--directory', source.path]);
  return source;
}
