// Finds errors in the nodes' logs that the injected faults do not explain.

import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { type JsonObject, parseObject } from '../../../src/lib/kernel/json-reader.ts';

export interface NodeLog {
  readonly node: string;
  readonly path: string;
}

/** Prefixes of the errors that the faults are expected to cause. */
const EXPECTED = [
  'Too many stores are down',
  'Disk is ',
  // `NodeKeeper` decides whether the exit was allowed.
  'Fatal error; the node is exiting',
];
/** The exit message of a node, which is not JSON. */
const LAST_WORDS = /^(?:Cannot (?:open|write)|\[?[A-Z_]+\] )/;
const EXAMPLE_LENGTH_MAX = 1_000;

/** Returns one message per kind of problem, with its count and the first example. */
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

/** Returns the problem without its variable details, or '' if the line shows none. */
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
    return undefined; // Not JSON, such as an exit message.
  }
}
