// A resource without `spec.tls`.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMPONENTS } from '../cluster/names.ts';
import { modesInUse } from '../model/tls-mode.ts';
import { nodeIn } from '../objects/data-location.ts';
import { conditionIn, setIn } from '../testing/test-world.ts';
import { PODS, TlsModel } from '../testing/tls-model.ts';

const UNSTATED = { tls: undefined };
const OLD_IMAGES = ['matrixkv/matrixkv:0.1.0', 'matrixkv/matrixkv:0.1.0'];
const NEW_IMAGES = ['matrixkv/matrixkv:0.3.0', 'matrixkv/matrixkv:0.3.0'];

/** A cluster that runs in this mode, and whose resource does not say so. */
function running(mode: string): TlsModel {
  const model = new TlsModel({ tls: { mode } });
  model.spec = UNSTATED;
  return model;
}

function modesOf(model: TlsModel): readonly string[] {
  return model.settle(() => modesInUse(model.world).join('+') || undefined);
}

function reasonOf({ world }: TlsModel, type: string): string {
  const { status, reason } = conditionIn(world, type);
  return `${status} ${reason}`;
}

function imagesOf({ world }: TlsModel): readonly unknown[] {
  return COMPONENTS.map((of) => nodeIn(setIn(world, of)?.spec?.template?.spec)?.image);
}

function deleteWorkloads(model: TlsModel): void {
  model.owned = [];
  model.pods.clear();
}

test('a new cluster gets the objects of `tls: {}`', () => {
  for (const spec of [{}, { awaitRestore: true }]) {
    const model = new TlsModel({ ...spec, ...UNSTATED });
    assert.deepEqual(model.owned, new TlsModel({ ...spec, tls: {} }).owned);
    assert.equal(reasonOf(model, 'Protected'), 'True AuthenticationRequired');
  }
});

test('a resource that is recreated on retained PVCs is protected, whatever happens between steps', () => {
  for (const losesStatus of [false, true]) {
    const model = running('Disabled');
    deleteWorkloads(model);
    model.status = {};
    // Only the status is written.
    model.reconcile(() => false);
    if (losesStatus) model.status = {};
    while (modesInUse(model.world).length === 0) model.reconcile();
    for (const component of COMPONENTS) model.observeTemplate(component);
    assert.deepEqual(modesOf(model), ['Require']);
  }
});

const MODES = [
  ['Disabled', 'Off', 'False TLSModeMissing'],
  ['Prefer', 'Prefer', 'False TLSModeMissing'],
  ['Require', 'Require', 'True AuthenticationRequired'],
] as const;

for (const [stated, mode, protection] of MODES) {
  test(`a cluster that runs ${mode} keeps that mode, even if it loses its status or its objects`, () => {
    const model = running(stated);
    assert.deepEqual([modesOf(model), model.restarts], [[mode], 0]);
    assert.equal(reasonOf(model, 'Ready'), 'True AllHealthy');
    assert.equal(reasonOf(model, 'Protected'), protection);
    model.status = {};
    assert.deepEqual([modesOf(model), model.restarts], [[mode], 0]);
    deleteWorkloads(model);
    assert.deepEqual([modesOf(model), model.pods.size], [[mode], PODS.length]);
  });
}

test('pods that a restore tool brings back before their StatefulSets keep their mode', () => {
  const model = running('Disabled');
  model.owned = [];
  model.status = {};
  assert.deepEqual([modesOf(model), model.restarts], [['Off'], 0]);
});

test('a removal of spec.tls halfway weakens no pod', () => {
  const model = new TlsModel({ tls: { mode: 'Prefer' } });
  model.spec = { tls: {} };
  while (model.restarts < 2) model.round();
  model.spec = UNSTATED;
  assert.deepEqual(modesOf(model), ['Prefer+Require', 'Require']);
});

test('an unprotected cluster gets a new version only once the spec states a mode', () => {
  const model = running('Disabled');
  model.spec = { ...UNSTATED, version: '0.3.0' };
  model.settle();
  assert.deepEqual([imagesOf(model), model.restarts], [OLD_IMAGES, 0]);
  assert.equal(reasonOf(model, 'Ready'), 'False TLSModeMissing');
  assert.match(conditionIn(model.world, 'Stalled').message, /spec.tls.mode.*Disabled/);
  model.spec = { tls: { mode: 'Disabled' }, version: '0.3.0' };
  model.settle();
  assert.deepEqual([imagesOf(model), model.restarts], [NEW_IMAGES, PODS.length]);
  assert.equal(reasonOf(model, 'Ready'), 'True AllHealthy');
  assert.equal(reasonOf(model, 'Protected'), 'False TLSDisabled');
});

test('a cluster whose version is held is healed and configured, and ignores a pinned image', () => {
  const model = running('Disabled');
  const template = { spec: { containers: [{ name: 'node', image: 'kv@sha256:00' }] } };
  model.spec = { ...UNSTATED, prophet: { template, config: { 'log-level': 'debug' } } };
  model.settle();
  assert.deepEqual([imagesOf(model), model.restarts], [OLD_IMAGES, 3]);
  model.spec = { ...UNSTATED, version: '0.3.0' };
  model.status = { ...model.status, version: '0.1.0' };
  deleteWorkloads(model);
  model.settle();
  assert.deepEqual([imagesOf(model), model.pods.size], [OLD_IMAGES, PODS.length]);
});

test('a rollout that has begun can be finished or reverted', () => {
  for (const [version, images] of Object.entries({ '0.3.0': NEW_IMAGES, '0.1.0': OLD_IMAGES })) {
    const model = new TlsModel();
    model.spec = { version: '0.3.0' };
    while (model.restarts < 1) model.round();
    model.spec = { ...UNSTATED, version };
    model.settle();
    assert.deepEqual(imagesOf(model), images);
  }
});

test('a protected cluster gets a new version without stating its mode', () => {
  const model = new TlsModel(UNSTATED);
  model.spec = { ...UNSTATED, version: '0.3.0' };
  model.settle();
  assert.deepEqual(imagesOf(model), NEW_IMAGES);
});
