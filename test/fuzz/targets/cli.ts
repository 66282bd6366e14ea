// Fuzzes the arguments of `mkv`, one per line, against a real server. The command must succeed or
// print a clear error. An unhandled error would produce a different exit code.

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { CliError, EXIT_CODES } from '../../../src/cli/exit-codes.ts';
import { runProgram } from '../../../src/cli/program.ts';
import { parseOperands } from '../../../src/cli/watch/watch-arguments.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { textDecoder } from '../decoder.ts';
import { mutatedText } from '../mutations.ts';
import { type Target, target } from '../target.ts';

const SAMPLES = [
  ['set', 'greeting', 'hello', '--if-version', '1', '-o', 'json'],
  ['set', 'greeting', '-', '--if-absent'],
  ['get', 'greeting', '--timeout', '5s'],
  ['delete', 'greeting', '--if-present'],
  ['scan', 'user:', '--limit', '20', '--reverse', '--keys-only'],
  ['shards', '--local', '--output=json'],
  ['stores'],
  ['stores', 'drain', 'node1'],
  ['status'],
].map((words) => words.join('\n'));

/** Skips arguments that would contact other clusters, or start or delete anything locally. */
const OUT_OF_BOUNDS = /^(?:-\w*e|--e|local$|verify$|recover$|export$|import$)/m;
/** The in-memory cluster has a corrupt replica, so `mkv status` exits with an error. */
const UNHEALTHY = /^mkv: The cluster is not healthy: /;

export const CLI: readonly Target[] = [
  target<string>({
    name: 'mkv',
    // An OS never passes a lone surrogate or a NUL in an argument.
    input: mutatedText(SAMPLES).map((text) => text.toWellFormed().replaceAll('\0', '')),
    runs: 300,
    open: async () => {
      const node = await startMemoryNode();
      return {
        take: (text) => take(text, `http://127.0.0.1:${node.port}`),
        close: () => node.close(),
      };
    },
    show: (text) => JSON.stringify(text.split('\n')),
  }),
  // This only parses, because `mkv watch` would run the command.
  textDecoder('watch-operands', {
    samples: ['key\n--\necho\nchanged', '--\n-key\n--\necho'],
    decode: (text) => {
      const words = text.split('\n');
      const operands = words.filter((_, at) => at !== words.indexOf('--'));
      return parseOperands(operands, { argv: ['watch', ...words] });
    },
    isRejection: (error) => error instanceof CliError,
  }),
];

async function take(text: string, endpoint: string): Promise<void> {
  if (OUT_OF_BOUNDS.test(text)) return;
  const notes: string[] = [];
  const code = await runProgram(text.split('\n'), {
    version: 'test',
    environment: { MKV_ENDPOINT: endpoint },
    random: new SeededRandom(1),
    terminal: {
      out: () => {},
      note: (line) => notes.push(line),
      flush: async () => undefined,
      neverBlock: () => {},
      input: () => Readable.from([Buffer.from('input')]),
      isInteractive: false,
      strong: (word) => word,
    },
  });
  const said = notes.join('\n');
  if (UNHEALTHY.test(said)) return;
  const expected: readonly number[] = [EXIT_CODES.ok, EXIT_CODES.notFound, EXIT_CODES.usage];
  assert.ok(expected.includes(code), `Exit code ${code}: ${said}`);
  if (code !== EXIT_CODES.ok) assert.notEqual(said, '', `Exit code ${code} without a word`);
}
