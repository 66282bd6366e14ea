// Reads the file that --key-file names. It may be a pipe.

import { isUtf8 } from 'node:buffer';
import { type BackupKey, parseBackupKey } from '../../lib/backup/format/backup-key.ts';
import { view } from '../../lib/kernel/bytes.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { readSecretFile } from '../limited-input.ts';
import { expandHome } from './location.ts';

const KEY_FILE_BYTES_MAX = 4096;
const LOOKS_LIKE_A_KEY = /^(?:[\w+/-]{43,}={1,2}|[0-9a-f]{64,})\s*$/i;

export async function readKeyFile(path: string): Promise<BackupKey> {
  try {
    const bytes = await readSecretFile(expandHome(path), KEY_FILE_BYTES_MAX);
    return parseBackupKey(withoutTextEncoding(bytes));
  } catch (error) {
    // The message must not repeat a secret.
    const text = LOOKS_LIKE_A_KEY.test(path)
      ? '--key-file takes the name of a file that contains the key, not the key itself'
      : `Cannot use the key file ${path}: ${CliError.from(error).message}`;
    throw usageError(text);
  }
}

/**
 * Any bytes are a valid raw key, so a text key that an editor saved with a byte-order mark or as
 * UTF-16 would silently become another key. Random bytes practically never decode to ASCII.
 */
function withoutTextEncoding(bytes: Uint8Array): Uint8Array {
  for (const encoding of ['utf-8', 'utf-16le', 'utf-16be']) {
    const text = new TextDecoder(encoding).decode(bytes);
    if (/^[\s!-~]*$/.test(text)) return Buffer.from(text.replaceAll(/[^\n\r!-~]/g, ' '));
  }
  const isText = isUtf8(bytes) && !/(?![\t\n\r])\p{Cc}/u.test(view(bytes).toString());
  if (isText) throw new Error('The key is text, but neither base64 nor hex');
  return bytes;
}
