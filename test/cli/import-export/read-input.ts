// Reads the input of an import without a cluster.

import { Readable } from 'node:stream';
import { ImportInput, type InputOptions } from '../../../src/cli/import-export/import-input.ts';
import { InputError } from '../../../src/cli/import-export/input-error.ts';
import { toMapKey } from '../../../src/lib/kernel/bytes.ts';

export interface ReadResult {
  /** Keys and values, with one character for each byte. */
  readonly entries: readonly (readonly [string, string])[];
  /** Such as `line 2: it is not a JSON object`, or `input: it is empty`. */
  readonly fault?: string;
}

export async function readInput(
  content: string | Uint8Array,
  options: Partial<InputOptions> & { readonly chunkBytes?: number } = {},
): Promise<ReadResult> {
  const bytes = Buffer.from(content);
  const { chunkBytes = 65_536 } = options;
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, index) =>
    bytes.subarray(index * chunkBytes, (index + 1) * chunkBytes),
  );
  const defaults = { resumeAfter: 0, allowEmptyValues: false, accept: () => true };
  const input = new ImportInput({ ...defaults, ...options });
  const entries: [string, string][] = [];
  try {
    for await (const page of input.pages(Readable.from(chunks))) {
      for (const { key, value } of page) entries.push([toMapKey(key), toMapKey(value)]);
    }
    return { entries };
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    const where = error.isInEntry ? `${input.unit} ${input.position + 1}` : 'input';
    return { entries, fault: `${where}: ${error.message}` };
  }
}
