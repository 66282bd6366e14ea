// The examples against the schema of MatrixKVCluster, read as strictly as `kubectl apply` reads it.
// The rules in the schema need an API server: definition.long.test.ts has one.

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { Ajv } from 'ajv';
import { parse } from 'yaml';
import { isObject } from '../../../src/lib/kernel/json-reader.ts';

const DEPLOY = join(import.meta.dirname, '../../../deploy');
const EXAMPLES = join(DEPLOY, 'examples');
/** backup.release.test.ts and keyspace.long.test.ts check the examples in the subfolders. */
const FILES = readdirSync(EXAMPLES).filter((name) => name.endsWith('.yaml'));

const definition = parse(await readFile(join(DEPLOY, 'crds/matrixkvclusters.yaml'), 'utf8'));
const [version] = definition.spec.versions;
const check = new Ajv({ strict: false, validateFormats: false, allErrors: true }).compile(
  strict(version.schema.openAPIV3Schema, { isRoot: true }),
);

/**
 * Kubernetes complains about fields that a schema does not name; JSON Schema lets them pass unless
 * told.
 */
function strict(schema: unknown, { isRoot = false } = {}): object {
  if (!isObject(schema)) return {};
  const { properties, items, additionalProperties, ...rest } = schema;
  const isOpen = isRoot || schema['x-kubernetes-preserve-unknown-fields'] === true;
  if (schema['x-kubernetes-int-or-string'] === true) return { type: ['integer', 'string'] };
  if (additionalProperties !== undefined) {
    return { ...rest, additionalProperties: strict(additionalProperties) };
  }
  if (items !== undefined) return { ...rest, items: strict(items) };
  if (!isObject(properties)) return rest;
  const fields = Object.entries(properties).map(([name, field]) => [
    name,
    name === 'metadata' && isRoot ? field : strict(field),
  ]);
  return { ...rest, properties: Object.fromEntries(fields), additionalProperties: isOpen };
}

function complaintsAbout(object: unknown): readonly string[] {
  return check(object)
    ? []
    : (check.errors ?? []).map(({ instancePath, message }) => `${instancePath} ${message}`);
}

for (const file of FILES) {
  test(`${file} is a MatrixKVCluster without unknown fields`, async () => {
    const object = parse(await readFile(join(EXAMPLES, file), 'utf8'));
    assert.equal(object.kind, definition.spec.names.kind);
    assert.equal(object.apiVersion, `${definition.spec.group}/${version.name}`);
    assert.deepEqual(complaintsAbout(object), []);
  });
}

test('the examples run the version of this product', async () => {
  const manifest = await readFile(join(DEPLOY, '../package.json'), 'utf8');
  for (const file of FILES) {
    const object = parse(await readFile(join(EXAMPLES, file), 'utf8'));
    assert.equal(object.spec.version, JSON.parse(manifest).version, file);
  }
});

test('a misspelled field is detected', () => {
  const spec = { version: '0.1.0', data: { replcas: 4, storage: { size: '1Gi' } } };
  assert.deepEqual(complaintsAbout({ spec }), ['/spec/data must NOT have additional properties']);
});
