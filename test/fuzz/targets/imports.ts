// Fuzzes the input of `mkv import` in each of its formats.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { parseEntryObject } from '../../../src/cli/import-export/entry-json.ts';
import { InputError } from '../../../src/cli/import-export/input-error.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { readInput } from '../../cli/import-export/read-input.ts';
import { bytesDecoder } from '../decoder.ts';
import { mutatedBytes } from '../mutations.ts';
import { type Target, target } from '../target.ts';

const LINE = '{"key":"caf\\u00e9","value":"\u{1f511}","version":7}';
const SAMPLES = [
  utf8(`${LINE}\r\n\n{"key":"/w==","value":"","encoding":"base64"}\n`),
  utf8(`\ufeff${LINE}\r\n${LINE}`),
  utf8(`{"items":[${LINE}],"next":"AQBr"}{"items":[${LINE},${LINE}]}`),
  ...['etcd', 'consul'].map((name) =>
    readFileSync(new URL(`../../cli/import-export/samples/${name}.txt`, import.meta.url)),
  ),
];

export const IMPORTS: readonly Target[] = [
  bytesDecoder('import-entry', {
    samples: [utf8(LINE)],
    decode: parseEntryObject,
    isRejection: (error) => error instanceof InputError,
  }),
  target<Uint8Array>({
    name: 'import-input',
    input: mutatedBytes(SAMPLES),
    runs: 500,
    open: () => ({
      take: async (bytes) => {
        const whole = await readInput(bytes);
        const inPieces = await readInput(bytes, { chunkBytes: 7 });
        assert.deepEqual(inPieces.entries, whole.entries);
        assert.equal(inPieces.fault === undefined, whole.fault === undefined);
      },
    }),
    show: (bytes) => `hex ${Buffer.from(bytes).toString('hex')}`,
  }),
];
