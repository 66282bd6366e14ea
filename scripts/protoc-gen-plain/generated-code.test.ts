import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';

const ROOT = join(import.meta.dirname, '../..');
const GENERATED = 'src/lib/wire/gen';

function filesIn(folder: string): Record<string, string> {
  const paths = globSync('**/*.ts', { cwd: folder }).sort();
  return Object.fromEntries(paths.map((path) => [path, readFileSync(join(folder, path), 'utf8')]));
}

test('src/lib/wire/gen matches the output of `npm run gen`', () => {
  const output = mkdtempSync(join(tmpdir(), 'matrixkv-gen-'));
  after(() => rmSync(output, { recursive: true }));
  const buf = join(ROOT, 'node_modules/.bin/buf');
  execFileSync(buf, ['generate', '--output', output], { cwd: ROOT, stdio: 'inherit' });
  const generated = filesIn(join(output, GENERATED));
  assert.ok(Object.keys(generated).length > 3);
  assert.deepEqual(filesIn(join(ROOT, GENERATED)), generated, 'Run `npm run gen`');
});
