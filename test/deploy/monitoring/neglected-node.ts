// A node with TLS and authentication on which both security alerts must fire: its certificate
// expires within a day, and it has lost Prophet's quorum.

import { once } from 'node:events';
import { get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import {
  DAY_MS,
  TestAuthority,
  type TestCredentials,
  writeTlsDirectory,
} from '../../../src/lib/tls/testing/test-authority.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { until } from '../../harness/until.ts';

const READY_MS_MAX = 90_000;

export interface NeglectedNode {
  readonly url: string;
  /** The `tls_config` of a Prometheus job, as docs/operate/monitoring.md describes it. */
  readonly tlsConfig: object;
}

/** `stack` stops the node. */
export async function startNeglectedNode(
  directory: string,
  stack: AsyncDisposableStack,
): Promise<NeglectedNode> {
  const authority = await TestAuthority.create();
  const [nodeFiles, monitorFiles] = [join(directory, 'node'), join(directory, 'monitor')];
  const monitor = await authority.issue('matrixkv://process-test/monitor');
  const notBefore = Date.now() - 29 * DAY_MS;
  const node = await authority.issue('matrixkv://process-test/node', { notBefore });
  await writeTlsDirectory(nodeFiles, node);
  await writeTlsDirectory(monitorFiles, monitor);
  const nodes = await PlainNodes.prepare({ nodes: 2, flags: ['--tls-dir', nodeFiles, '--auth'] });
  stack.defer(() => nodes.close());
  await Promise.all([nodes.start(0), nodes.start(1)]);
  const url = nodes.url(0).replace('http:', 'https:');
  await until({ what: 'the node has loaded the policy', withinMs: READY_MS_MAX }, async () =>
    /^matrixkv_auth_policy_age_seconds/m.test(await scrape(url, monitor)) ? '' : nodes.output(0),
  );
  await nodes.kill(1);
  const tlsConfig = {
    ca_file: join(monitorFiles, 'ca.crt'),
    cert_file: join(monitorFiles, 'tls.crt'),
    key_file: join(monitorFiles, 'tls.key'),
  };
  return { url, tlsConfig };
}

async function scrape(url: string, credentials: TestCredentials): Promise<string> {
  const [response] = await once(get(`${url}/metrics`, { ...credentials }), 'response');
  return await text(response);
}
