// A mutating admission webhook for one kind in one namespace, which counts the writes that it sees.

import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import type { KubeObject } from '../../../src/operator/kube/objects.ts';
import { kindOf } from '../../../src/operator/kube/resource-paths.ts';
import type { ApiServer } from '../../harness/api-server.ts';
import { post, type Scenario } from './operator-harness.ts';

export interface WebhookOptions {
  readonly server: ApiServer;
  readonly scenario: Scenario;
  /** A valid object of the kind, for a dry run that shows when the webhook is in use. */
  readonly sample: KubeObject;
  /** Returns a JSON patch. */
  readonly mutate: (calls: number) => readonly JsonObject[];
}

const CONFIGURATIONS = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations';

export async function startWebhook(
  t: TestContext,
  { server: api, scenario, sample, mutate }: WebhookOptions,
): Promise<{ readonly calls: number }> {
  const webhook = { calls: 0 };
  const certificate = await api.loopbackCertificate();
  const server = createServer(certificate, async (request, response) => {
    const { request: review, ...head } = Object(await json(request));
    webhook.calls += 1;
    const patch = btoa(JSON.stringify(mutate(webhook.calls)));
    const verdict = { uid: review.uid, allowed: true, patchType: 'JSONPatch', patch };
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify({ ...head, response: verdict }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { namespace } = scenario;
  const { plural } = kindOf(sample);
  const resources = { apiGroups: ['*'], apiVersions: ['*'], resources: [plural] };
  const hook = {
    name: 'mutate.example.com',
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    clientConfig: { url, caBundle: btoa(certificate.cert) },
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    rules: [{ ...resources, operations: ['CREATE', 'UPDATE'] }],
  };
  const metadata = { name: `${namespace}-${plural}` };
  await post(api, CONFIGURATIONS, { metadata, webhooks: [hook] });
  // The API server loads the configuration asynchronously.
  const probe = { ...sample, metadata: { name: 'probe', namespace } };
  await scenario.untilEqual(async () => {
    await scenario.admin.create(probe, { isDryRun: true });
    return webhook.calls > 0;
  }, true);
  return webhook;
}
