// Bounds what JSON.parse builds from a request body. An element of two or three bytes takes up to
// 100 bytes of heap, and JSON.parse cannot be interrupted, so one pass counts the elements first.
// The pass only follows strings and brackets: JSON.parse still validates the syntax.

import { invalid } from '../../../../lib/kernel/errors.ts';

export interface JsonLimits {
  /**
   * Applies to lists that are top-level fields of the body. The text is truncated after the first
   * item past this limit, so the caller must reject such a list.
   */
  readonly listItemsMax?: number;
  readonly elementsMax?: number;
}

/** The default limit on list items and object fields, at any depth. */
const ELEMENTS_MAX = 65_536;

const QUOTE = 0x22;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;
const LIST_START = 0x5b;
const LIST_END = 0x5d;
const OBJECT_START = 0x7b;
const OBJECT_END = 0x7d;
/** The nesting depth directly inside a top-level field of the body. */
const FIELD_DEPTH = 2;

/** Returns the text to parse. Throws INVALID_ARGUMENT at the first element past the limit. */
export function limitJson(text: string, limits: JsonLimits): string {
  const { listItemsMax = Number.POSITIVE_INFINITY, elementsMax = ELEMENTS_MAX } = limits;
  let elements = 0;
  let depth = 0;
  let isListField = false;
  let items = 0;
  for (let at = 0; at < text.length; at += 1) {
    switch (text.charCodeAt(at)) {
      case QUOTE:
        at = closingQuote(text, at);
        break;
      case LIST_START:
      case OBJECT_START:
        elements += 1;
        depth += 1;
        if (depth !== FIELD_DEPTH) break;
        isListField = text.charCodeAt(at) === LIST_START;
        items = 0;
        break;
      case LIST_END:
      case OBJECT_END:
        depth -= 1;
        break;
      case COMMA:
        elements += 1;
        if (depth !== FIELD_DEPTH || !isListField) break;
        items += 1;
        if (items > listItemsMax) return `${text.slice(0, at)}]}`;
        break;
    }
    if (elements > elementsMax) throw invalid(`Body has more than ${elementsMax} JSON elements`);
  }
  return text;
}

/** Returns the index of the closing quote, or the text's length if the string is unterminated. */
export function closingQuote(text: string, opening: number): number {
  for (let at = text.indexOf('"', opening + 1); at !== -1; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(at - 1 - backslashes) === BACKSLASH) backslashes += 1;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}
