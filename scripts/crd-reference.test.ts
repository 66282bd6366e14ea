// Checks that the reference pages match the CRDs and describe every field.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  BACKUP_KINDS,
  BACKUP_REFERENCE_PATH,
  CRD_REFERENCE_PATH,
  fieldsOf,
  KEYSPACE_REFERENCE_PATH,
  readCrdSchema,
  renderBackupReference,
  renderCrdReference,
  renderKeyspaceReference,
} from './crd-reference.ts';

test('the CRD reference is up to date', () => {
  const page = readFileSync(CRD_REFERENCE_PATH, 'utf8');
  assert.ok(page === renderCrdReference(readCrdSchema()), 'The page is stale: run npm run gen');
});

test('the reference of backups and restores is up to date', () => {
  const page = readFileSync(BACKUP_REFERENCE_PATH, 'utf8');
  assert.ok(page === renderBackupReference(), 'The page is stale: run npm run gen');
});

test('the reference of keyspaces is up to date', () => {
  const page = readFileSync(KEYSPACE_REFERENCE_PATH, 'utf8');
  assert.ok(page === renderKeyspaceReference(), 'The page is stale: run npm run gen');
});

test('every field of the CRDs has a description', () => {
  const fields = ['MatrixKVCluster', 'MatrixKVKeyspace', ...BACKUP_KINDS].flatMap((kind) =>
    fieldsOf(readCrdSchema(kind)),
  );
  assert.ok(fields.some(({ path }) => path === 'status.prophet.members[].state'));
  assert.deepEqual(
    fields.filter(({ schema }) => !schema.description).map(({ path }) => path),
    [],
  );
});
