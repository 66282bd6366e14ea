// A value while it is edited. A textarea turns every line end into a line feed, so a draft records
// how to restore the bytes, and a value that text cannot represent is edited in hex.

import { type Bytes, parseHex, textOf, toHex, utf8 } from './bytes.ts';

export interface Draft {
  /** `crlf` is text in which every line ends with CR LF. */
  readonly format: 'text' | 'crlf' | 'hex';
  readonly text: string;
}

/** Prefers text. The bytes of the result always equal `value`. */
export function draftOf(value: Bytes): Draft {
  const text = textOf(value);
  if (text === undefined) return hexDraftOf(value);
  if (!text.includes('\r')) return { format: 'text', text };
  if (/\r(?!\n)|(?<!\r)\n/.test(text)) return hexDraftOf(value);
  return { format: 'crlf', text: text.replaceAll('\r\n', '\n') };
}

export function hexDraftOf(value: Bytes): Draft {
  return { format: 'hex', text: toHex(value) };
}

export function bytesOfDraft({ format, text }: Draft): Bytes {
  if (format === 'hex') return parseHex(text);
  return utf8(format === 'crlf' ? text.replaceAll('\n', '\r\n') : text);
}
