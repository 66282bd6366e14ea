// Divides the body of a gateway request into its JSON objects, and bounds what parsing them builds.
// It follows only strings, numbers and brackets: JSON.parse validates the syntax afterwards.

import { view } from '../../../../lib/kernel/bytes.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import { closingQuote } from '../../../server/routes/input/json-limits.ts';

/** A nested transaction takes three levels, and etcd allows 128 of them. */
export const JSON_DEPTH_MAX = 400;
/** Tokens are names, strings, numbers, commas and opening brackets. A put has about ten. */
const TOKENS_MAX = 65_536;
/** JSON.parse rounds these, so they become strings, which protobuf accepts for any integer. */
const LONG_INTEGER = /^-?[1-9]\d{15,19}$/;
/** Only `BYTES_FIELDS` may be longer, because a megabyte of digits takes long to parse. */
const STRING_LENGTH_MAX = 16 * 1024;
const BYTES_FIELDS = ['"key"', '"value"', '"name"', '"range_end"', '"rangeEnd"'];

/** Yields the text of each object when it is asked for. Throws INVALID_ARGUMENT. */
export function* splitRequests(body: Uint8Array): Generator<string, void> {
  const text = view(body).toString();
  const visible = /[^ \t\r\n]/g;
  const token = /["{}[\],]|[-\d][-+.\deE]*/g;
  let tokens = 0;
  for (let first = visible.exec(text); first !== null; first = visible.exec(text)) {
    if (first[0] !== '{') throw invalid('A request must be a JSON object');
    let json = '';
    let copied = first.index;
    let depth = 0;
    let lastString = '';
    token.lastIndex = first.index;
    do {
      const match = token.exec(text);
      if (match === null) throw invalid('The body ends inside a JSON object');
      const [found] = match;
      if (found === '}' || found === ']') depth -= 1;
      else tokens += 1;
      if (found === '{' || found === '[') depth += 1;
      else if (found === '"') {
        token.lastIndex = closingQuote(text, match.index) + 1;
        const string = text.slice(match.index, token.lastIndex);
        if (string.length > STRING_LENGTH_MAX && !BYTES_FIELDS.includes(lastString))
          throw invalid(`Only a key or a value can have more than ${STRING_LENGTH_MAX} characters`);
        lastString = string;
      } else if (LONG_INTEGER.test(found)) {
        json += `${text.slice(copied, match.index)}"${found}"`;
        copied = token.lastIndex;
      }
      if (depth > JSON_DEPTH_MAX) throw invalid(`Body has more than ${JSON_DEPTH_MAX} JSON levels`);
      if (tokens > TOKENS_MAX) throw invalid(`Body has more than ${TOKENS_MAX} JSON tokens`);
    } while (depth > 0);
    visible.lastIndex = token.lastIndex;
    yield json + text.slice(copied, token.lastIndex);
  }
}
