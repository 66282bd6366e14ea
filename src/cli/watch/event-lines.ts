// Formats the events of a watch, one per line. Anyone who can write a key chooses its bytes, so
// neither format passes on a character that could control a terminal or forge a line.

import { isUtf8 } from 'node:buffer';
import { toHex, view } from '../../lib/kernel/bytes.ts';
import { bytesToJson } from '../../lib/wire/byte-json.ts';
import type { Change } from '../keys.ts';

/** Prints `expire` only with `showExpiry`, because scripts that read lines expect `delete`. */
export function textLine(event: Change, flags: { readonly showExpiry?: boolean }): string {
  const { type, key, value, version, isInitial, isExpired } = event;
  const change = isExpired && flags.showExpiry ? 'expire' : type;
  const head = `${isInitial ? 'initial' : change} ${version} ${quoted(key)}`;
  return type === 'delete' ? `${head}\n` : `${head} ${quoted(value)}\n`;
}

/** With `token`, a reader can resume after this line even if `mkv` is killed. */
export function jsonLine(event: Change, token: string | undefined): string {
  const { type, key, value, version, isInitial, isExpired } = event;
  const bytes = type === 'delete' ? bytesToJson({ key }) : bytesToJson({ key, value });
  const marks = { ...(isInitial && { initial: true }), ...(isExpired && { expired: true }) };
  return `${safeJson({ type, ...bytes, version, ...marks, token })}\n`;
}

export function quoted(bytes: Uint8Array): string {
  return isUtf8(bytes) ? safeJson(view(bytes).toString('utf8')) : `0x${toHex(bytes)}`;
}

/** JSON.stringify escapes only the control characters below U+0020. */
function safeJson(value: unknown): string {
  return JSON.stringify(value).replaceAll(
    /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
