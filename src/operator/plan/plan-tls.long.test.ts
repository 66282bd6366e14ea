import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../lib/kernel/assert.ts';
import { HOUR_MS } from '../cluster/spec-fields.ts';
import { HOLDERS } from '../cluster/tls-spec.ts';
import { modesInUse } from '../model/tls-mode.ts';
import { conditionIn, setIn } from '../testing/test-world.ts';
import { DAY_MS, PODS, TlsModel } from '../testing/tls-model.ts';
import { plan } from './plan.ts';

const ISSUER = { issuerRef: { name: 'corporate' } };

/** Settles, and returns the sequence of the modes that were in use together. */
function modesOf(model: TlsModel): readonly string[] {
  return model.settle(() => modesInUse(model.world).join('+'));
}

function reasonOf(model: TlsModel, type = 'TLSReady'): string {
  const { status, reason } = conditionIn(model.world, type);
  return `${status} ${reason}`;
}

function nodeAuthorityOf({ published }: TlsModel): string | undefined {
  return published.node?.authority.fingerprint;
}

function podIn(model: TlsModel): { isDown: boolean } {
  return must(model.pods.get('demo-data-2'), 'The pod exists');
}

/** Settles, checks that everyone can always talk, and returns the steps of the rotation. */
function stepsOf(model: TlsModel): readonly string[] {
  return model.settle(() => {
    assert.equal(model.findPartition(), '');
    return model.status.tls?.rotation;
  });
}

test('a new cluster starts with Require, and only once its certificates exist', () => {
  const model = new TlsModel({ tls: {} });
  assert.deepEqual([modesOf(model), model.restarts], [['Require'], 0]);
  assert.equal(reasonOf(model), 'True CertificatesValid');

  const waiting = { ...model.world, owned: [], pods: [] };
  const tls = { ...must(waiting.tls, 'It has TLS'), trusted: [] };
  assert.ok(!plan({ ...waiting, tls }).apply.some(({ kind }) => kind === 'StatefulSet'));
});

test('a running cluster passes through Prefer in both directions', () => {
  const model = new TlsModel();
  const template = setIn(model.world, 'data')?.spec?.template;
  model.spec = { tls: {} };
  assert.deepEqual(modesOf(model), ['Off', 'Off+Prefer', 'Prefer', 'Prefer+Require', 'Require']);
  model.spec = {};
  assert.deepEqual(modesOf(model), ['Prefer+Require', 'Prefer', 'Off+Prefer', 'Off']);
  assert.equal(model.restarts, 4 * PODS.length);
  assert.deepEqual(setIn(model.world, 'data')?.spec?.template, template);
  assert.equal(model.status.tls, undefined);
});

test('a change that is reverted halfway returns through Prefer', () => {
  const model = new TlsModel({ tls: { mode: 'Prefer' } });
  model.spec = { tls: {} };
  while (model.restarts < 5) model.round();
  model.spec = {};
  assert.deepEqual(modesOf(model), ['Prefer+Require', 'Prefer', 'Off+Prefer', 'Off']);
});

test('the mode waits for a StatefulSet that may still create a pod from its old template', () => {
  const model = new TlsModel({ tls: { mode: 'Prefer' } });
  model.spec = { tls: {} };
  model.reconcile();
  model.observeTemplate('prophet');
  model.spec = {};
  model.reconcile();
  model.reconcile();
  assert.deepEqual(modesInUse(model.world), ['Prefer']);
});

test('a running cluster keeps its pods while its issuer is not ready', () => {
  const model = new TlsModel();
  model.observed = { hasCertManager: false };
  model.spec = { tls: ISSUER };
  assert.deepEqual([modesOf(model), model.restarts], [['Off'], 0]);
  assert.equal(reasonOf(model, 'Ready'), 'False IssuerNotReady');
});

test('a cluster keeps its issuer while it gives up TLS', () => {
  const model = new TlsModel({ tls: ISSUER });
  model.spec = {};
  model.settle();
  assert.equal(model.own, undefined);
  assert.equal(model.find('demo-node', 'Certificate'), undefined);
});

for (const [name, tls] of Object.entries({ 'the operator': {}, 'cert-manager': ISSUER })) {
  test(`${name} renews certificates after two thirds of their lifetime, without a restart`, () => {
    const model = new TlsModel({ tls });
    const before = { ...model.published };
    model.now += 59 * DAY_MS;
    model.settle();
    assert.deepEqual(model.published, before);
    model.now += 2 * DAY_MS;
    model.settle();
    for (const holder of HOLDERS) assert.notEqual(model.published[holder], before[holder]);
    assert.equal(model.restarts, 0);
  });
}

test('a new host reissues only the node certificate', () => {
  const model = new TlsModel({ tls: {} });
  model.spec = { tls: { hosts: ['kv.example.com'] } };
  const [action, ...others] = plan(model.world).tls;
  assert.ok(
    action?.type === 'issue-certificate' && action.profile.hosts.includes('kv.example.com'),
  );
  assert.deepEqual(others, []);
});

const REPLACEMENTS: readonly (readonly [string, object, (model: TlsModel) => void])[] = [
  ['on request', {}, (model) => Object.assign(model.spec, { tls: { authorityGeneration: 2 } })],
  ['when its Secret is lost', {}, (model) => Object.assign(model, { own: undefined })],
  [
    'a year before it expires',
    {},
    (model) => Object.assign(model, { now: model.now + 1_461 * DAY_MS }),
  ],
  ['by an issuer', {}, (model) => Object.assign(model.spec, { tls: ISSUER })],
  ['when the issuer is removed', ISSUER, (model) => Object.assign(model.spec, { tls: {} })],
  ['when the issuer changes its own', ISSUER, (model) => model.replaceIssuerAuthority()],
];

for (const [name, tls, trigger] of REPLACEMENTS) {
  test(`the authority is replaced in steps ${name}`, () => {
    const model = new TlsModel({ tls });
    const old = nodeAuthorityOf(model);
    trigger(model);
    assert.deepEqual(stepsOf(model), ['Trusting']);
    model.now += 23 * HOUR_MS;
    assert.deepEqual([stepsOf(model), nodeAuthorityOf(model)], [['Trusting'], old]);
    model.now += HOUR_MS;
    assert.deepEqual(stepsOf(model), ['Trusting', 'Switching', 'Retiring']);
    model.now += 23 * HOUR_MS;
    assert.deepEqual(stepsOf(model), ['Retiring']);
    assert.equal(reasonOf(model, 'Ready'), 'True AllHealthy');
    model.now += HOUR_MS;
    stepsOf(model);
    assert.deepEqual([model.trusted, model.restarts], [[nodeAuthorityOf(model)], 0]);
    assert.notEqual(nodeAuthorityOf(model), old);
  });
}

test('a pod that is down blocks a replacement, and the old authority keeps renewing', () => {
  const model = new TlsModel({ tls: {} });
  const old = nodeAuthorityOf(model);
  podIn(model).isDown = true;
  model.spec = { tls: { authorityGeneration: 2 } };
  stepsOf(model);
  model.now += 80 * DAY_MS;
  assert.deepEqual([stepsOf(model), nodeAuthorityOf(model)], [['Trusting'], old]);
  assert.ok((model.published.node?.notAfter ?? 0) > model.now + 89 * DAY_MS);
  assert.equal(reasonOf(model), 'False RotationBlocked');
  assert.match(conditionIn(model.world, 'TLSReady').message, /^pod demo-data-2 must/);
});

test('a blocked replacement proceeds before a certificate without a signer expires', () => {
  const model = new TlsModel({ tls: {} });
  const old = nodeAuthorityOf(model);
  podIn(model).isDown = true;
  model.own = undefined;
  model.now += 74 * DAY_MS;
  model.settle();
  assert.equal(nodeAuthorityOf(model), old);
  model.now += 2 * DAY_MS;
  model.settle();
  assert.notEqual(nodeAuthorityOf(model), old);
});

test('a certificate from a foreign authority is replaced, and its authority is not trusted', () => {
  const model = new TlsModel({ tls: {} });
  const { trusted } = model;
  const authority = { fingerprint: 'foreign', pem: 'foreign\n', notAfter: 0 };
  model.published.node = { ...must(model.published.node, 'It was issued'), authority };
  model.reconcile();
  assert.deepEqual([model.trusted, [nodeAuthorityOf(model)]], [trusted, trusted]);
});

test('a paused cluster renews nothing, and reports the coming expiry', () => {
  const model = new TlsModel({ tls: {} });
  model.spec = { tls: {}, paused: true };
  model.now += 80 * DAY_MS;
  assert.deepEqual(plan(model.world).tls, []);
  assert.equal(reasonOf(model), 'False CertificateExpiring');
});

test('missing service account keys do not block the cluster', () => {
  const model = new TlsModel();
  model.observed = { accounts: undefined, accountsProblem: 'forbidden' };
  model.spec = { tls: {} };
  assert.equal(modesOf(model).at(-1), 'Require');
  assert.equal(reasonOf(model), 'False ServiceAccountKeysUnavailable');
  assert.equal(reasonOf(model, 'Ready'), 'True AllHealthy');
});

test('the NetworkPolicy exists only with Require, and admits clients to both ports', () => {
  const model = new TlsModel({ tls: { mode: 'Prefer' } });
  const rulesWith = (tls: object): readonly unknown[] | undefined => {
    model.spec = { tls };
    model.settle();
    return Object(model.find('demo-nodes', 'NetworkPolicy')).spec?.ingress;
  };
  const clients = [{ namespaceSelector: { matchLabels: { team: 'shop' } } }];
  const ports = [8080, 9080].map((port) => ({ port, protocol: 'TCP' }));
  assert.equal(rulesWith({ mode: 'Prefer' }), undefined);
  assert.deepEqual(rulesWith({ networkPolicy: { clients } })?.at(-1), { from: clients, ports });
  assert.ok(rulesWith({ networkPolicy: { clients: [] } })?.every((rule) => Object(rule).from[0]));
  assert.equal(rulesWith({ networkPolicy: { enabled: false } }), undefined);
});
