// The version of MatrixKV, as the long-running programs report it.

import { readFile } from 'node:fs/promises';

export async function readVersion(): Promise<string> {
  // Resolves the package by name, because the operator's bundle puts this module at another depth.
  const file = new URL(import.meta.resolve('matrixkv/package.json'));
  const { version }: { version: string } = JSON.parse(await readFile(file, 'utf8'));
  return version;
}
