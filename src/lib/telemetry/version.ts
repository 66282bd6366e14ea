// The version of MatrixKV, as the long-running programs report it.

import { readFile } from 'node:fs/promises';

export async function readVersion(): Promise<string> {
  const file = new URL('../../../package.json', import.meta.url);
  const { version }: { version: string } = JSON.parse(await readFile(file, 'utf8'));
  return version;
}
