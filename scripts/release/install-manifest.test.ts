import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { must } from '../../src/lib/kernel/assert.ts';
import { CHART, helm } from '../../test/deploy/chart/rendered-chart.ts';
import { renderInstallManifest } from './install-manifest.ts';

/** Client-side apply copies each object into an annotation. */
const ANNOTATION_BYTES_MAX = 256 * 1024;
const { skip } = helm;

test('install.yaml needs only kubectl apply, and does not claim to be a Helm release', {
  skip,
}, () => {
  const text = renderInstallManifest({ helm: must(helm.path, 'Helm was found'), chart: CHART });
  const objects = parseAllDocuments(text).map((document) => document.toJS());
  assert.equal(objects[0].kind, 'Namespace');
  assert.equal(objects.filter(({ kind }) => kind === 'CustomResourceDefinition').length, 4);
  for (const object of objects) {
    const json = JSON.stringify(object);
    assert.ok(Buffer.byteLength(json) < ANNOTATION_BYTES_MAX, object.metadata.name);
    assert.doesNotMatch(json, /"Helm"|helm\.sh\/(?:chart|hook)|helm uninstall/);
  }
});
