// Checks that docs/reference/crd.md matches the CRD and describes every field.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  CRD_REFERENCE_PATH,
  fieldsOf,
  readCrdSchema,
  renderCrdReference,
} from './crd-reference.ts';

test('the CRD reference is up to date', () => {
  const page = readFileSync(CRD_REFERENCE_PATH, 'utf8');
  assert.ok(page === renderCrdReference(readCrdSchema()), 'The page is stale: run npm run gen');
});

test('every field of the CRD has a description', () => {
  const fields = fieldsOf(readCrdSchema());
  assert.ok(fields.some(({ path }) => path === 'status.prophet.members[].state'));
  assert.deepEqual(
    fields.filter(({ schema }) => !schema.description).map(({ path }) => path),
    [],
  );
});
