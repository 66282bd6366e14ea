// By what names a real node may be called, as its options say.

import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { call } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';

describe('the host names of a node', { timeout: 60_000 }, () => {
  let nodes: PlainNodes | undefined;
  after(() => nodes?.close());

  test('a node on loopback accepts only its own names and those of --http-names', async () => {
    nodes = await PlainNodes.prepare({ nodes: 1 });
    const advertised = ['--http-advertise', 'kv.example.com:80'];
    await nodes.start(0, ...advertised, '--http-names', 'Proxy.example.com,app.example.com');
    const url = nodes.url(0);
    await nodes.untilAlive(0, 30_000);
    const expected = { localhost: 200, 'kv.example.com': 200, 'proxy.example.com': 200 };
    for (const [host, status] of Object.entries({ ...expected, 'other.example.com': 403 })) {
      const answer = await call(`${url}/v1/health`, { headers: { host } });
      assert.equal(answer.status, status, host);
    }
  });
});
