import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { withoutOwnVariables } from './node-process.ts';

test('the nodes get the variables that the manual names for mkv local, and no others', async () => {
  const page = await readFile(new URL('../../../docs/operate/nodes.md', import.meta.url), 'utf8');
  const sentences = page.match(/For `mkv local`, set[^.]*/g) ?? [];
  const names = sentences.flatMap((sentence) => sentence.match(/MATRIXKV_\w+/g) ?? []);
  assert.ok(names.length > 0);
  const shared = Object.fromEntries([...names, 'PATH'].map((name) => [name, '1']));
  assert.deepEqual(withoutOwnVariables({ ...shared, MATRIXKV_NAME: 'other' }), shared);
});
