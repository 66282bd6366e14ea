// The TLS scenarios of operator.long.test.ts: real certificates in real Secrets, with the chart's
// permissions and the API server's own service account keys.

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { checkCredentials } from '../../../src/lib/tls/credentials.ts';
import { TestAuthority } from '../../../src/lib/tls/testing/test-authority.ts';
import { LABELS } from '../../../src/operator/cluster/names.ts';
import { KINDS, type Kind } from '../../../src/operator/kube/kube-client.ts';
import type { ConfigMap, Secret } from '../../../src/operator/kube/objects.ts';
import { keyPairIn } from '../../../src/operator/observe/certificates.ts';
import { type ControlPlane, post, type Scenario } from './operator-harness.ts';

export const SMALL = {
  prophet: { replicas: 1 },
  replication: 1,
  data: { replicas: 1, storage: { size: '1Gi' } },
};
const OWN_SECRETS = ['demo-ca', 'demo-monitor', 'demo-node', 'demo-operator'];

/** Accepts any fields. third-party.release.test.ts uses the real CRDs. */
export async function installDefinition(
  { server }: ControlPlane,
  { apiVersion, kind, plural }: Kind,
): Promise<void> {
  const [group, name] = apiVersion.split('/');
  const schema = {
    openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  };
  await post(server, '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name, served: true, storage: true, schema }],
    },
  });
}

export async function enableAndDisableTls(s: Scenario): Promise<void> {
  shrink(s);
  await s.runCluster(SMALL);
  const before = await templatesOf(s);

  await s.changeSpec({
    tls: { mode: 'Require', networkPolicy: { clients: [{ namespaceSelector: {} }] } },
  });
  await untilRestarts(s, 4);
  await s.untilEqual(() => modesOf(s), ['Require', 'Require']);
  await s.untilReason('AllHealthy');
  assert.equal(restartsIn(s), 4);
  assert.deepEqual(await s.names(KINDS.secret), OWN_SECRETS);
  assert.deepEqual(await s.names(KINDS.networkPolicy), ['demo-continuous-backups', 'demo-nodes']);
  assert.deepEqual(await s.names(KINDS.podMonitor), ['demo-nodes']);
  const { data = {} } = await s.get<ConfigMap>(KINDS.configMap, 'demo-trust');
  assert.equal(data['service-account-issuer'], 'https://kubernetes.default.svc');
  assert.equal(JSON.parse(data['service-account-keys.json'] ?? '').keys[0].alg, 'RS256');
  const tlsReady = (await s.cluster()).status?.conditions?.find(({ type }) => type === 'TLSReady');
  assert.equal(tlsReady?.reason, 'CertificatesValid', "The keys verify the operator's own token");
  const certificate = await nodeCertificate(s);
  for (const host of ['demo', `demo-data-7.demo-peers.${s.namespace}.svc`, 'localhost']) {
    assert.ok(certificate.checkHost(host), host);
  }

  await s.changeSpec({ tls: null });
  await s.untilReason('AllHealthy');
  assert.deepEqual([await modesOf(s), restartsIn(s)], [['Require', 'Require'], 4]);

  await s.changeSpec({ tls: { mode: 'Disabled' } });
  await untilRestarts(s, 8);
  await s.untilEqual(async () => (await s.cluster()).status?.tls, undefined);
  await s.untilReason('AllHealthy');
  assert.deepEqual(await templatesOf(s), before);
  assert.deepEqual(await s.names(KINDS.networkPolicy), []);
  assert.deepEqual(await s.names(KINDS.podMonitor), []);
  assert.ok(!s.events.includes('Failed'));
}

export async function replaceAuthorities(s: Scenario): Promise<void> {
  shrink(s);
  const foreign = await s.create(KINDS.secret, 'demo-node', { stringData: { mine: 'yes' } });
  await s.createCluster({ ...SMALL, tls: { trustOverlap: '0s' } });
  await s.startOperator();
  assert.match(await s.untilReason('NameConflict'), /Secret demo-node already exists/);
  assert.deepEqual(await s.list(KINDS.secret), [foreign]);
  await s.delete(KINDS.secret, 'demo-node');
  await untilReconciled(s, () => modesOf(s), ['Require', 'Require']);
  await s.untilReason('AllHealthy');
  const pods = await s.uids(KINDS.pod);

  const first = await nodeCertificate(s);
  await s.patch(KINDS.secret, 'demo-node', { stringData: { 'tls.key': 'corrupt' } });
  await untilReconciled(s, async () => (await nodeCertificate(s)).issuer, first.issuer);
  assert.notEqual((await nodeCertificate(s)).fingerprint256, first.fingerprint256);

  await replaceAuthority(s, () => s.changeSpec({ tls: { authorityGeneration: 2 } }));
  await replaceAuthority(s, () => s.delete(KINDS.secret, 'demo-ca'));
  await replaceAuthority(s, async () => {
    await s.changeSpec({ tls: { issuerRef: { name: 'corporate' } } });
    await untilReconciled(s, async () => (await s.names(KINDS.certificate)).length, 3);
    await issueLikeCertManager(s);
  });
  assert.equal((await nodeCertificate(s)).issuer, 'CN=corporate');
  await untilReconciled(s, async () => (await s.names(KINDS.secret)).includes('demo-ca'), false);
  await replaceAuthority(s, () => s.changeSpec({ tls: { issuerRef: null } }));
  await untilReconciled(s, () => s.names(KINDS.secret), OWN_SECRETS);

  assert.deepEqual(await s.uids(KINDS.pod), pods);
  assert.ok(!s.events.includes('Failed'));
}

function restartsIn({ events }: Scenario): number {
  return events.filter((reason) => reason === 'PodRestarted').length;
}

/** Each restart gets its own timeout, because a loaded machine needs many seconds for one. */
async function untilRestarts(s: Scenario, total: number): Promise<void> {
  for (let count = 1; count <= total; count++) {
    await s.untilEqual(async () => restartsIn(s) >= count, true);
  }
}

export function shrink(s: Scenario): void {
  s.stores.length = 1;
  s.members.length = 1;
}

export async function replaceAuthority(s: Scenario, trigger: () => Promise<void>): Promise<void> {
  const authorities = async (): Promise<readonly string[]> =>
    (await s.cluster()).status?.tls?.authorities.map(({ fingerprint }) => fingerprint) ?? [];
  const [old] = await authorities();
  await trigger();
  await untilReconciled(s, async () => (await authorities()).map((one) => one === old), [false]);
  await nodeCertificate(s);
}

/** No watch reports a change of a Secret, and the test does not wait for the periodic reconcile. */
export function untilReconciled(
  s: Scenario,
  read: () => Promise<unknown>,
  expected: unknown,
): Promise<void> {
  return s.untilEqual(async () => {
    await s.reconcile();
    return read();
  }, expected);
}

/** The issuer does not know its root, so ca.crt is an intermediate authority. */
async function issueLikeCertManager(s: Scenario): Promise<void> {
  const parent = await TestAuthority.inHierarchy('root');
  const authority = await TestAuthority.inHierarchy('corporate', { parent });
  for (const certificate of await s.list(KINDS.certificate)) {
    const { secretName, secretTemplate, uris } = Object(certificate).spec;
    const { cert, key, ca } = await authority.issueWithChain(uris[0]);
    const stringData = { 'tls.crt': cert, 'tls.key': key, 'ca.crt': ca };
    await s.create(KINDS.secret, secretName, { metadata: secretTemplate, stringData });
  }
}

/** Rejects unless a node would accept the files of its volume. */
export async function nodeCertificate(s: Scenario): Promise<X509Certificate> {
  const pair = keyPairIn(await s.get<Secret>(KINDS.secret, 'demo-node'));
  const { data } = await s.get<ConfigMap>(KINDS.configMap, 'demo-trust');
  const owner = { clusterId: 'demo-id', name: 'demo-data-0', wallMs: Date.now() };
  await checkCredentials({ ...pair, ca: data?.['ca.crt'] ?? '' }, owner);
  return new X509Certificate(pair.cert);
}

async function modesOf(s: Scenario): Promise<readonly (string | undefined)[]> {
  return (await s.list(KINDS.pod)).map(({ metadata }) => metadata.labels?.[LABELS.tls]);
}

async function templatesOf(s: Scenario): Promise<readonly unknown[]> {
  return (await s.list(KINDS.statefulSet)).map((set) => Object(set).spec.template);
}
