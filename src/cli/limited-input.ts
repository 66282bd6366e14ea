// Reads an input of bounded size into memory.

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
