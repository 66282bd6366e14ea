// Joins the examples of a page in docs/develop into one program. Their comments give the expected
// output.

import { readFile } from 'node:fs/promises';

const GUIDES = new URL('../../../docs/develop/', import.meta.url);

export interface Guide {
  readonly program: string;
  readonly output: readonly string[];
}

export async function readGuide(page = 'client.md'): Promise<Guide> {
  const text = await readFile(new URL(page, GUIDES), 'utf8');
  const examples = Array.from(text.matchAll(/^```[jt]s\n(.*?)^```$/gms), ([, code = '']) => code);
  const program = examples.join('\n');
  const output = Array.from(program.matchAll(/^ *\/\/ (.*)$/gm), ([, line = '']) => line);
  return { program, output };
}
