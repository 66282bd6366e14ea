// Checks the project rules that Biome cannot. `npm run check` runs it from the repository root.

import { globSync, readFileSync } from 'node:fs';
import { checkProject } from './tidy-checks.ts';

const files = globSync('{bench,deploy,examples,scripts,src,test}/**/*.{ts,tsx}').map((path) => {
  return { path: path.replaceAll('\\', '/'), text: readFileSync(path, 'utf8') };
});
const problems = checkProject(files);

for (const problem of problems) console.error(problem);
console.error(`tidy: ${files.length} files, ${problems.length} problems`);
process.exitCode = problems.length === 0 ? 0 : 1;
