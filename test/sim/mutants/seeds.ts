// The seed that detects each mutant. `npm run sim -- --mutants --record` writes the file.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const FILE = join(import.meta.dirname, 'seeds.json');

export function readSeeds(): Map<string, number> {
  return new Map(Object.entries(JSON.parse(readFileSync(FILE, 'utf8'))));
}

export function writeSeeds(seeds: ReadonlyMap<string, number>): void {
  const sorted = [...seeds].toSorted(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(FILE, `${JSON.stringify(Object.fromEntries(sorted), undefined, 2)}\n`);
}
