// Runs the programs of docs/develop/recipes.md against a real node. Their comments give the
// expected output.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { must } from '../../../src/lib/kernel/assert.ts';
import { call } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { until } from '../../harness/until.ts';

const PAGE = new URL('../../../docs/develop/recipes.md', import.meta.url);
const CLIENT = new URL('../../../src/client/connect.ts', import.meta.url);
const PAGE_ENDPOINT = '127.0.0.1:8080';
const PATIENCE_MS = 60_000;

const OTHER_RECIPES = [
  'Distributed lock',
  'Leader election',
  'Service discovery',
  'Live configuration',
];

test('the recipes print what their comments say', async (t) => {
  const nodes = await PlainNodes.prepare({ nodes: 1 });
  t.after(() => nodes.close());
  await nodes.start(0);
  await nodes.untilReady([0], PATIENCE_MS);
  const url = nodes.url(0);
  await until({ what: 'a split between the accounts', withinMs: PATIENCE_MS }, async () => {
    const request = { method: 'POST', body: JSON.stringify({ key: 'account:b' }) } as const;
    const { status, body } = await call(`${url}/v1/shards/split`, request);
    return status < 300 ? '' : body;
  });

  await t.test('Transfer between two accounts, in different shards', async () => {
    await checkRecipe('Transfer between two accounts', url);
    const { body: metrics } = await call(`${url}/metrics`);
    assert.match(metrics, /^matrixkv_transactions_total\{.*result="committed".*\} [1-9]/m);
  });
  for (const heading of OTHER_RECIPES) await t.test(heading, () => checkRecipe(heading, url));
});

async function checkRecipe(heading: string, url: string): Promise<void> {
  const sections = (await readFile(PAGE, 'utf8')).split(/^## /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const recipe = must(/^```js\n(.*?)^```$/ms.exec(section)?.[1], `"${heading}" has a program`);
  const expected = Array.from(recipe.matchAll(/^ *\/\/ (.*)$/gm), ([, line = '']) => line);
  // With another endpoint, the program would write to a cluster that the test does not own.
  assert.ok(recipe.includes(`endpoints: ['${PAGE_ENDPOINT}']`));
  const program = recipe.replace('matrixkv/client', CLIENT.href).replace(PAGE_ENDPOINT, url);
  const args = ['--input-type=module', '--eval', program];
  const env = { ...process.env, FORCE_COLOR: '0' };
  const { stdout } = await promisify(execFile)(process.execPath, args, {
    env,
    timeout: PATIENCE_MS,
  });
  assert.deepEqual(stdout.trimEnd().split('\n'), expected);
}
