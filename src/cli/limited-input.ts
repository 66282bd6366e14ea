// Reads an input of bounded size into memory.

import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { CliError } from './exit-codes.ts';

/** Stops reading at the limit, and fails with a message that begins with `what`. */
export async function readLimited(
  input: AsyncIterable<Uint8Array>,
  { bytesMax, what }: { readonly bytesMax: number; readonly what: string },
): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const part of input) {
    length += part.length;
    if (length > bytesMax) {
      throw new CliError('usage', `${what} is larger than ${bytesMax / 2 ** 20} MiB`, 'TOO_LARGE');
    }
    parts.push(part);
  }
  return Buffer.concat(parts);
}

/** The file may be a pipe. The caller adds its name to an error. */
export async function readSecretFile(path: string, bytesMax: number): Promise<Uint8Array> {
  const bytes = await buffer(createReadStream(path, { end: bytesMax }));
  if (bytes.length <= bytesMax) return bytes;
  throw new Error(`it is too large, with more than ${bytesMax} bytes`);
}
