// Joins the examples of docs/develop/client.md into one program. Their comments give the expected
// output.

import { readFile } from 'node:fs/promises';

const GUIDE = new URL('../../docs/develop/client.md', import.meta.url);

export interface Guide {
  readonly program: string;
  readonly output: readonly string[];
}

export async function readGuide(): Promise<Guide> {
  const text = await readFile(GUIDE, 'utf8');
  const examples = Array.from(text.matchAll(/^```[jt]s\n(.*?)^```$/gms), ([, code = '']) => code);
  const program = examples.join('\n');
  const output = Array.from(program.matchAll(/^ *\/\/ (.*)$/gm), ([, line = '']) => line);
  return { program, output };
}
