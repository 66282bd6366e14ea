import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseOperatorConfig } from './config.ts';
import type { TlsOptions } from './objects/tls-objects.ts';

function tlsOptionsOf(...argv: readonly string[]): TlsOptions {
  return parseOperatorConfig(argv, { POD_NAME: 'a', POD_NAMESPACE: 'system' }).tlsOptions;
}

test("the NetworkPolicy admits the operator's namespace, wherever its Lease is", () => {
  assert.equal(tlsOptionsOf('--lease-namespace=leases').operatorNamespace, 'system');
});

test('PodMonitors take their labels from JSON, and can be turned off', () => {
  const { podMonitors } = tlsOptionsOf('--pod-monitor-labels={"release":"main"}');
  assert.deepEqual(podMonitors, { labels: { release: 'main' }, interval: '' });
  assert.equal(tlsOptionsOf('--pod-monitors=false').podMonitors, undefined);
});

test('an option with the wrong kind of JSON is rejected by name', () => {
  assert.throws(() => tlsOptionsOf('--pod-monitor-labels=a=b'), /--pod-monitor-labels.*object/);
  assert.throws(() => tlsOptionsOf('--metrics-from={}'), /--metrics-from.*list/);
});
