import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { CANNOT_RENDER, METRICS_PAGE, renderMetrics } from './generate-metrics-reference.ts';

test('docs/reference/metrics.md is up to date (if not, run `npm run gen`)', {
  skip: CANNOT_RENDER,
}, async () => {
  assert.equal(readFileSync(METRICS_PAGE, 'utf8'), await renderMetrics());
});
