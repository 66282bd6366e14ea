// Runs `mkv` in the test's process and captures its output and exit code.

import { Readable } from 'node:stream';
import { SeededRandom } from '../../lib/kernel/random.ts';
import type { Environment, Output } from '../output/terminal.ts';
import { runProgram } from '../program.ts';

export interface Result {
  readonly code: number;
  /** One character for each byte. */
  readonly out: string;
  readonly notes: string;
}

export interface RunOptions {
  readonly input?: string | readonly Uint8Array[] | Readable;
  readonly environment: Environment;
  /** Replaces parts of the captured output. */
  readonly output?: Partial<Output>;
}

export async function runMkv(
  args: readonly string[],
  { input = '', environment, output }: RunOptions,
): Promise<Result> {
  const out: Buffer[] = [];
  const notes: string[] = [];
  const code = await runProgram(args, {
    version: '1.2.3',
    environment,
    random: new SeededRandom(1),
    terminal: {
      out: (data) => out.push(Buffer.from(data)),
      note: (line) => notes.push(line),
      flush: async () => undefined,
      neverBlock: () => {},
      input: () => streamOf(input),
      isInteractive: false,
      strong: (text) => text,
      ...output,
    },
  });
  return { code, out: Buffer.concat(out).toString('latin1'), notes: notes.join('\n') };
}

function streamOf(input: NonNullable<RunOptions['input']>): Readable {
  if (input instanceof Readable) return input;
  return Readable.from(typeof input === 'string' ? [Buffer.from(input)] : input);
}
