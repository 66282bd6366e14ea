// The operating system passes arguments as bytes, and Node replaces invalid UTF-8 with U+FFFD.
// Without this check, two keys that differ only in such bytes would become the same key.

import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { usageError } from './exit-codes.ts';
import type { Environment } from './output/terminal.ts';

const UNREADABLE = '\ufffd';

/** Rejects an argument with U+FFFD, unless `isOriginal` confirms that the user typed it. */
export function requireText(argv: readonly string[], isOriginal: () => boolean): void {
  const unreadable = argv.find((argument) => argument.includes(UNREADABLE));
  if (unreadable === undefined || isOriginal()) return;
  throw usageError(
    `The argument ${JSON.stringify(unreadable)} contains U+FFFD, which replaces bytes that are not valid UTF-8. ` +
      'Pass a binary value on standard input (mkv set KEY - < FILE). For a binary key, use the HTTP API ' +
      'with percent-encoding (curl -T FILE http://127.0.0.1:8080/v1/kv/%E9)',
  );
}

/**
 * Whether the arguments were valid UTF-8 as the user typed them. Linux exposes the raw bytes, but
 * npm and npx have already decoded them. So has a parent `mkv` that restarted itself on a newer
 * Node, which is why the parent is checked too.
 */
export function areTextAsTyped(environment: Environment): boolean {
  if (environment['npm_command'] !== undefined) return false;
  try {
    return ['self', process.ppid].every((id) => isUtf8(readFileSync(`/proc/${id}/cmdline`)));
  } catch {
    return false; // Not Linux.
  }
}
