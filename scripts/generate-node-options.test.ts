import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { NODE_OPTIONS_PAGE, renderNodeOptions } from './generate-node-options.ts';

test('docs/reference/node-options.md is up to date (if not, run `npm run gen`)', () => {
  assert.equal(readFileSync(NODE_OPTIONS_PAGE, 'utf8'), renderNodeOptions());
});
