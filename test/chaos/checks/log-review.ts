// What the nodes themselves said that a human should look at: their errors. Some belong to the
// faults.

import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { type JsonObject, parseObject } from '../../../src/kernel/json-reader.ts';

export interface NodeLog {
  readonly node: string;
  readonly path: string;
}

/** Beginnings of what nodes rightly say under these faults. */
const EXPECTED = [
  'Too many stores are down',
  'Disk is ',
  // Its process ends: the keeper of the nodes knows whether it may.
  'Fatal error; the node is exiting',
];
/** The last words of a node that may end, which are no JSON. */
const LAST_WORDS = /^(?:Cannot (?:open|write)|\[?[A-Z_]+\] )/;
const EXAMPLE_LENGTH_MAX = 1_000;

/** One sentence for each kind of problem, with how often and the first example. */
export async function reviewLogs(logs: readonly NodeLog[]): Promise<readonly string[]> {
  const found = new Map<string, { count: number; readonly example: string }>();
  for (const { node, path } of logs) {
    const lines = createInterface({ input: createReadStream(path), crlfDelay: Infinity });
    for await (const line of lines) {
      const problem = problemIn(line);
      if (problem === '') continue;
      const name = `${node} logged: ${problem}`;
      const known = found.get(name);
      if (known === undefined) {
        found.set(name, { count: 1, example: line.slice(0, EXAMPLE_LENGTH_MAX) });
      } else known.count += 1;
    }
  }
  return [...found].map(([name, { count, example }]) => `${name} (${count} times)\n    ${example}`);
}

/** What is wrong, without what differs from case to case; empty when nothing is. */
function problemIn(line: string): string {
  const entry = entryIn(line);
  if (entry === undefined) {
    return line.trim() === '' || LAST_WORDS.test(line) ? '' : 'a line that is not a log record';
  }
  const message = String(entry['msg']);
  const isError = entry['level'] === 'error' || entry['level'] === 'fatal';
  return isError && !EXPECTED.some((text) => message.startsWith(text)) ? message : '';
}

function entryIn(line: string): JsonObject | undefined {
  try {
    return parseObject(line);
  } catch {
    return undefined; // No JSON, as the last words of a process.
  }
}
