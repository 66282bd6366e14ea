// Converts the result of `npm run bench -- --output json` into a page. It prints Markdown to
// stdout, and writes the charts as SVG files next to the page.
//
//   node bench/report/main.ts result.json docs/reference/performance > tables.md

import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { describeResult } from './page.ts';
import { readResult } from './result-file.ts';

const [file, directory] = process.argv.slice(2);
if (file === undefined || directory === undefined) {
  console.error('Usage: node bench/report/main.ts RESULT.json DIRECTORY_OF_CHARTS > PAGE.md');
  process.exit(2);
}
const { markdown, charts } = describeResult(readResult(await readFile(file, 'utf8')), {
  chartsAt: basename(directory),
});
await mkdir(directory, { recursive: true });
for (const { name, svg } of charts) await writeFile(join(directory, name), svg);
process.stdout.write(markdown);
