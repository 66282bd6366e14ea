// The notation in which the console shows and accepts keys: UTF-8 text, with `\xNN` for each byte
// that would be invisible or is not UTF-8, and `\\` for a backslash. Each key has one spelling.

import { type Bytes, hexByte, latin1Bytes, textOf, toLatin1, utf8 } from './bytes.ts';

/** Control, format and bidirectional characters, and every space except U+0020. */
export const INVISIBLE = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/u;

/** One well-formed or malformed UTF-8 sequence, in a string of one character per byte. */
const SEQUENCE =
  /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]/g;

export function formatKey(key: Bytes): string {
  return toLatin1(key)
    .replaceAll('\\', '\\\\')
    .replace(SEQUENCE, (sequence) => {
      const bytes = latin1Bytes(sequence);
      const text = textOf(bytes);
      if (text !== undefined && !INVISIBLE.test(text)) return text;
      return Array.from(bytes, (byte) => `\\x${hexByte(byte)}`).join('');
    })
    .replace(/^ | $/g, '\\x20');
}

export function parseKey(text: string): Bytes {
  const unescaped = toLatin1(utf8(text)).replace(/\\(x[\da-fA-F]{2}|\\)?/g, (_, code?: string) => {
    if (code === undefined) {
      throw new SyntaxError('A backslash must start an escape: \\xFF for a byte, \\\\ for itself');
    }
    return code === '\\' ? code : String.fromCharCode(Number.parseInt(code.slice(1), 16));
  });
  return latin1Bytes(unescaped);
}
