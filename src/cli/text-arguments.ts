// Arguments are bytes to the system and text to Node, which puts U+FFFD in place of each byte that
// is no text. So two keys that differ in such bytes would be one and the same.

import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { CliError } from './exit-codes.ts';
import type { Environment } from './output/terminal.ts';

const UNREADABLE = '\ufffd';

/** Refuses what was no text, unless `isOriginal` says that the user wrote that character. */
export function requireText(argv: readonly string[], isOriginal: () => boolean): void {
  const unreadable = argv.find((argument) => argument.includes(UNREADABLE));
  if (unreadable === undefined || isOriginal()) return;
  throw new CliError(
    'usage',
    `The argument ${JSON.stringify(unreadable)} holds U+FFFD, which stands for bytes that are no UTF-8 text. ` +
      'Values of any bytes go through standard input (mkv set KEY - < FILE), keys of any bytes through the HTTP API, ' +
      'with %XX for a byte (curl -T FILE http://127.0.0.1:8080/v1/kv/%E9)',
  );
}

/**
 * Whether the arguments of this process are what its user typed, and text. Linux tells the bytes.
 * npm and npx have read them before, and so has the `mkv` that started this one on a newer Node.
 */
export function areTextAsTyped(environment: Environment): boolean {
  if (environment['npm_command'] !== undefined) return false;
  try {
    return ['self', process.ppid].every((id) => isUtf8(readFileSync(`/proc/${id}/cmdline`)));
  } catch {
    return false; // Another system.
  }
}
