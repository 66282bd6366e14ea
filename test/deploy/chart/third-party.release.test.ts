// The operator with the real cert-manager, and with the real CRD of the Prometheus Operator. Both
// are too large to build for every run, so each suite runs only if its variables are set:
//
//   MATRIXKV_CERT_MANAGER       the program built from cmd/controller in cert-manager's repository
//   MATRIXKV_CERT_MANAGER_CRDS  the folder deploy/crds of that repository
//   MATRIXKV_POD_MONITOR_CRD    monitoring.coreos.com_podmonitors.yaml of the Prometheus Operator
//
// cert-manager's webhook does not run, so only its CRDs validate the operator's Certificates.

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { globSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { parse } from 'yaml';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import { HOLDERS } from '../../../src/operator/cluster/tls-spec.ts';
import { KINDS } from '../../../src/operator/kube/kube-client.ts';
import type { Secret } from '../../../src/operator/kube/objects.ts';
import { keyPairIn } from '../../../src/operator/observe/certificates.ts';
import { findProgram } from '../../harness/programs.ts';
import { startCommand } from '../../harness/started-processes.ts';
import { until } from '../../harness/until.ts';
import {
  type ControlPlane,
  post,
  Scenario,
  startControlPlane,
} from '../operator/operator-harness.ts';
import {
  nodeCertificate,
  replaceAuthority,
  SMALL,
  shrink,
  untilReconciled,
} from '../operator/operator-tls-scenarios.ts';

const {
  MATRIXKV_CERT_MANAGER: controller = '',
  MATRIXKV_CERT_MANAGER_CRDS: definitions = '',
  MATRIXKV_POD_MONITOR_CRD: podMonitorDefinition = '',
} = process.env;

const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const SERVED_MS_MAX = 30_000;
/** Excludes the issuers that contact other hosts. */
const CONTROLLERS = [
  'issuers',
  ...['approver', 'issuer-ca', 'issuer-selfsigned'].map((name) => `certificaterequests-${name}`),
  ...['trigger', 'issuing', 'key-manager', 'request-manager', 'readiness'].map(
    (name) => `certificates-${name}`,
  ),
];

const kube = findProgram('kube');
const withoutCertManager =
  !(controller && definitions) &&
  'MATRIXKV_CERT_MANAGER and MATRIXKV_CERT_MANAGER_CRDS are not set';
const withoutPodMonitors = !podMonitorDefinition && 'MATRIXKV_POD_MONITOR_CRD is not set';

test('cert-manager issues and renews the certificates, and changes their authority', {
  skip: kube.skip || withoutCertManager,
}, async (t) => {
  const files = globSync(join(definitions, '*.yaml'));
  const { s, plane } = await openScenario(t, files);
  await using undo = new AsyncDisposableStack();
  startCertManager(plane, undo);

  await s.createCluster({ ...SMALL, tls: { issuerRef: { name: 'root' } } });
  await s.startOperator();
  await untilReconciled(s, () => reasonOfTlsReady(s), 'IssuerNotReady');
  await createIssuer(plane, { name: 'self-signed', spec: { selfSigned: {} } });
  await createAuthority(s, { plane, name: 'root', parent: 'self-signed' });
  await untilReconciled(s, () => reasonOfTlsReady(s), 'CertificatesValid');
  await s.untilReason('AllHealthy');
  const pods = await s.uids(KINDS.pod);
  const first = await nodeCertificate(s);
  assert.equal(first.issuer, 'CN=root');
  assert.ok(first.checkHost('demo.kv.svc') && first.checkIP('127.0.0.1'));

  await renew(s, 'demo-node');
  await untilPublished(s);
  const second = await nodeCertificate(s);
  assert.ok(!second.publicKey.equals(first.publicKey));

  // The root gets a new key. cert-manager then changes a certificate and its ca.crt in one step.
  await renew(s, 'root');
  for (const holder of HOLDERS) await renew(s, `demo-${holder}`);
  await untilReconciled(s, () => reasonOfTlsReady(s), 'TrustingAuthority');
  assert.equal((await nodeCertificate(s)).fingerprint256, second.fingerprint256);
  await replaceAuthority(s, () => s.changeSpec({ tls: { trustOverlap: '0s' } }));
  await untilPublished(s);

  await createAuthority(s, { plane, name: 'intermediate', parent: 'root' });
  await s.changeSpec({ tls: { issuerRef: { name: 'intermediate' } } });
  await untilReconciled(s, async () => (await nodeCertificate(s)).issuer, 'CN=intermediate');
  assert.equal((await s.cluster()).status?.tls?.authorities.length, 1);

  assert.deepEqual(await s.uids(KINDS.pod), pods);
  assert.ok(!s.events.includes('Failed'));
});

test("the Prometheus Operator's CRD accepts every field of the operator's PodMonitor", {
  skip: kube.skip || withoutPodMonitors,
}, async (t) => {
  const { s } = await openScenario(t, [podMonitorDefinition]);
  await s.runCluster({ ...SMALL, tls: {} });
  // Server-side apply rejects a field that the schema does not declare.
  assert.deepEqual(await s.names(KINDS.podMonitor), ['demo-nodes']);
  assert.ok(!s.events.includes('Failed'));
});

async function openScenario(
  t: TestContext,
  definitionFiles: readonly string[],
): Promise<{ readonly s: Scenario; readonly plane: ControlPlane }> {
  const plane = await startControlPlane(kube);
  const { server } = plane;
  const s = await Scenario.open(t, plane, 'kv').finally(() => t.after(() => server.close()));
  shrink(s);
  for (const file of definitionFiles) {
    const definition = parse(await readFile(file, 'utf8'));
    const { group, names } = definition.spec;
    await post(server, CRDS, definition);
    await until({ what: `${names.plural} are served`, withinMs: SERVED_MS_MAX }, async () => {
      const { body } = await server.call({ method: 'GET', path: `/apis/${group}/v1` });
      return JSON.stringify(body).includes(`"${names.plural}"`) ? '' : 'their discovery';
    });
  }
  return { s, plane };
}

function startCertManager({ server }: ControlPlane, undo: AsyncDisposableStack): void {
  const process = startCommand([
    controller,
    `--kubeconfig=${server.kubeconfig}`,
    `--controllers=${CONTROLLERS}`,
    '--leader-elect=false',
    '--cluster-issuer-ambient-credentials=false',
    '--metrics-listen-address=127.0.0.1:0',
    '--internal-healthz-listen-address=127.0.0.1:0',
  ]);
  undo.defer(async () => {
    process.signal('SIGTERM');
    await process.ended;
  });
}

/** Creates a CA certificate that `parent` signs, and an Issuer of the same name. */
async function createAuthority(
  s: Scenario,
  options: { readonly plane: ControlPlane; readonly name: string; readonly parent: string },
): Promise<void> {
  const { plane, name, parent } = options;
  const spec = { isCA: true, commonName: name, secretName: name, issuerRef: { name: parent } };
  await s.create(KINDS.certificate, name, { spec: { ...spec, duration: '43800h' } });
  await s.untilEqual(async () => (await s.names(KINDS.secret)).includes(name), true);
  await createIssuer(plane, { name, spec: { ca: { secretName: name } } });
}

async function createIssuer(
  { server }: ControlPlane,
  { name, spec }: { readonly name: string; readonly spec: JsonObject },
): Promise<void> {
  const { apiVersion } = KINDS.certificate;
  const issuer = { apiVersion, kind: 'Issuer', metadata: { name }, spec };
  await post(server, `/apis/${apiVersion}/namespaces/kv/issuers`, issuer);
}

/** Sets the condition that `cmctl renew` sets, and waits for the next revision. */
async function renew(s: Scenario, name: string): Promise<void> {
  const status = async (): Promise<{ revision: number; conditions: JsonObject[] }> =>
    Object(await s.get(KINDS.certificate, name)).status;
  const { revision, conditions } = await status();
  const issuing = { type: 'Issuing', status: 'True', reason: 'ManuallyTriggered' };
  await s.patch(KINDS.certificate, `${name}/status`, {
    status: { conditions: [...conditions, issuing] },
  });
  await s.untilEqual(async () => (await status()).revision, revision + 1);
}

/** Waits until the nodes have the newest certificate of cert-manager. */
async function untilPublished(s: Scenario): Promise<void> {
  const { cert } = keyPairIn(await s.get<Secret>(KINDS.secret, 'demo-node-issued'));
  const read = async (): Promise<string> => (await nodeCertificate(s)).fingerprint256;
  await untilReconciled(s, read, new X509Certificate(cert).fingerprint256);
}

async function reasonOfTlsReady(s: Scenario): Promise<string | undefined> {
  return (await s.cluster()).status?.conditions?.find(({ type }) => type === 'TLSReady')?.reason;
}
