// Prepares a value for display as text, JSON or a hex dump.

import { type Bytes, hexByte, toHex, toLatin1 } from './bytes.ts';
import { INVISIBLE } from './key-notation.ts';

export interface Span {
  readonly kind: 'plain' | 'escape' | 'name' | 'string' | 'literal';
  readonly text: string;
}

const INVISIBLE_RUN = new RegExp(`((?:(?![\\n\\t])${INVISIBLE.source}){1,256})`, 'u');
const JSON_TOKEN = /("[^"\\]*(?:\\.[^"\\]*)*"?)(\s*:)?|\{\s*\}|\[\s*\]|[{}[\],]|[^\s{}[\],]+/g;
/** Without a limit, the indentation of a deeply nested value would grow quadratically. */
const INDENT_LEVELS_MAX = 24;

/** Replaces invisible characters, except tabs and line feeds, with their escapes. */
export function textSpans(text: string, kind: Span['kind'] = 'plain'): readonly Span[] {
  return text
    .split(INVISIBLE_RUN)
    .map((part, at): Span => {
      if (at % 2 === 0) return { kind, text: part };
      return { kind: 'escape', text: Array.from(part, escapeCharacter).join('') };
    })
    .filter((span) => span.text !== '');
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * Indents valid JSON or its beginning, token by token. JSON.parse() and JSON.stringify() would
 * round large numbers, reorder fields and drop repeated ones.
 */
export function jsonSpans(json: string): readonly Span[] {
  let depth = 0;
  const lineBreak = (): string => `\n${'  '.repeat(Math.min(depth, INDENT_LEVELS_MAX))}`;
  const plain = (text: string): Span[] => [{ kind: 'plain', text }];
  return [...json.matchAll(JSON_TOKEN)].flatMap(([token, string, colon]) => {
    if (string !== undefined && colon) return [...textSpans(string, 'name'), ...plain(': ')];
    if (string !== undefined) return textSpans(string, 'string');
    if (token === '{' || token === '[') depth += 1;
    if (token === '}' || token === ']') depth -= 1;
    if (/^[{[,]$/.test(token)) return plain(token + lineBreak());
    if (/^[}\]]$/.test(token)) return plain(lineBreak() + token);
    return /^[{[]/.test(token) ? plain(token.replace(/\s/g, '')) : textSpans(token, 'literal');
  });
}

/** The format of `hexdump -C`. */
export function hexDump(bytes: Bytes): string {
  return Array.from({ length: Math.ceil(bytes.length / 16) }, (_, line) => {
    const row = bytes.subarray(line * 16, line * 16 + 16);
    const offset = hexByte(line * 16).padStart(8, '0');
    return `${offset}  ${toHex(row).padEnd(47)}  ${toLatin1(row).replace(/[^ -~]/g, '.')}`;
  }).join('\n');
}

function escapeCharacter(character: string): string {
  if (character === '\r') return '\\r';
  const code = character.codePointAt(0) ?? 0;
  return code < 0x80 ? `\\x${hexByte(code)}` : `\\u{${hexByte(code)}}`;
}
