import assert from 'node:assert/strict';
import { test } from 'node:test';
import { call, type Reply } from '../../../../../test/harness/http-calls.ts';
import { startTestServer, type TestServer } from '../../testing/memory-services.ts';

type Headers = Readonly<Record<string, string>>;

/** Not by fetch, which sets Host itself. */
function ask({ url }: TestServer, line: string, headers: Headers, body = ''): Promise<Reply> {
  const [method, path] = line.split(' ');
  assert.ok(method === 'GET' || method === 'PUT' || method === 'POST');
  return call(`${url}${path}`, { method, headers, body });
}

const SET = ['POST /set', '{"key":"k","value":"v"}'] as const;
const BATCH = ['POST /v1/batch', '{"writes":[{"type":"put","key":"k","value":"v"}]}'] as const;
const READS = ['GET /get?key=k', 'GET /v1/kv/k', 'GET /v1/kv', 'GET /v1/stores', 'GET /metrics'];

test('a cross-site page cannot write, read or send admin requests', async () => {
  const server = await startTestServer();
  const pages: Headers[] = [
    { 'sec-fetch-site': 'cross-site' },
    { 'sec-fetch-site': 'same-site', origin: 'http://localhost:3000' },
    { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' },
    { origin: 'https://other.example' },
    { origin: 'null' },
    { host: 'localhost:8080', origin: 'http://localhost:3000' },
  ];
  const orders = [SET, BATCH, ['POST /v1/stores/7/drain', ''], ['PUT /v1/kv/k', 'v']] as const;
  for (const headers of pages) {
    for (const [line, body] of orders) {
      const { status, body: text } = await ask(server, line, headers, body);
      assert.equal(status, 403, `${line} ${JSON.stringify(headers)}`);
      assert.partialDeepStrictEqual(JSON.parse(text), {
        code: 'UNSUPPORTED',
        retry: 'no',
        outcome: 'not-applied',
      });
    }
  }
  for (const line of READS) {
    const { status } = await ask(server, line, { 'sec-fetch-site': 'cross-site' });
    assert.equal(status, 403, line);
  }
  assert.deepEqual(server.kv.calls, []);
  assert.deepEqual(server.admin.orders, []);
});

test('programs, same-origin pages and top-level navigations are served', async () => {
  const server = await startTestServer();
  const welcome: Headers[] = [
    {},
    { 'sec-fetch-mode': 'cors' },
    { 'sec-fetch-site': 'none' },
    // A proxy tells another Host than the browser did.
    { 'sec-fetch-site': 'same-origin', origin: 'https://kv.example.com' },
    { host: '127.0.0.1:8080', 'x-forwarded-host': 'kv.corp', origin: 'http://kv.corp' },
    { host: 'localhost:8080', origin: 'http://localhost:8080' },
    { host: 'localhost:80', origin: 'http://LOCALHOST' },
  ];
  for (const headers of welcome) {
    const { status } = await ask(server, SET[0], headers, SET[1]);
    assert.equal(status, 200, JSON.stringify(headers));
  }
  const link = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' };
  for (const line of READS) assert.equal((await ask(server, line, link)).status, 200, line);
});

test('a node on loopback rejects foreign host names, which prevents DNS rebinding', async () => {
  const server = await startTestServer({ httpAdvertise: 'kv.example.com:8080' });
  for (const host of [
    'other.example',
    'other.example:8080',
    'OTHER.example.',
    '127.0.0.1.nip.io',
  ]) {
    for (const line of READS) {
      const { status, body: text } = await ask(server, line, { host });
      assert.equal(status, 403, `${line} ${host}`);
      assert.match(JSON.parse(text).error, /^Host \S+ is not a name of this node/);
    }
    assert.equal((await ask(server, SET[0], { host }, SET[1])).status, 403, host);
  }
  assert.deepEqual(server.kv.calls, []);
});

test('a node on loopback accepts its own names, IP addresses, and names that cannot be rebound', async () => {
  const server = await startTestServer({ httpAdvertise: 'kv.example.com:8080' });
  const hosts = [
    'localhost',
    'LocalHost:18080',
    'localhost.',
    'demo.localhost:8080',
    '127.0.0.1:9',
    '127.1',
    '[::1]:8080',
    '10.0.0.7:8080',
    '[fe80::1]',
    'kv.example.com',
    'KV.example.com.:443',
    'node',
    'host.docker.internal:8080',
    '',
  ];
  for (const host of hosts) {
    assert.equal((await ask(server, SET[0], { host }, SET[1])).status, 200, host);
  }
});

/** What a same-origin GET over plain HTTP carries. Some browsers let a page choose the values. */
const BROWSERS: readonly Headers[] = [
  { 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64)' },
  { 'user-agent': 'node', 'accept-language': '*', priority: 'u=4' },
  { 'user-agent': 'node', 'accept-language': 'en' },
  { 'accept-language': '' },
  { 'sec-fetch-site': 'same-origin', 'sec-fetch-mode': 'cors' },
];

test('a node without --auth serves browsers only under its own names, on any address', async () => {
  for (const address of ['0.0.0.0', '127.0.0.1']) {
    const names = { httpAdvertise: 'kv.example.com:8080', httpNames: ['proxy'] };
    const server = await startTestServer({ host: address, ...names });
    for (const host of ['other.example:8080', 'other', 'other.internal']) {
      // `connection: close` keeps a request off the fast path.
      for (const headers of BROWSERS.flatMap((one) => [one, { ...one, connection: 'close' }])) {
        const { status, body } = await ask(server, 'GET /v1/kv/k', { ...headers, host });
        assert.equal(status, 403, `${host} ${JSON.stringify(headers)}`);
        assert.match(body, /--http-names/);
      }
      const page = { host, origin: `http://${host}` };
      assert.equal((await ask(server, SET[0], page, SET[1])).status, 403, host);
    }
    assert.deepEqual(server.kv.calls, []);
    for (const host of [
      'localhost:1',
      'a.localhost',
      '10.0.0.7',
      '[::1]',
      'kv.example.com',
      'proxy',
    ]) {
      const headers = { ...BROWSERS[0], host, origin: `http://${host}` };
      assert.equal((await ask(server, SET[0], headers, SET[1])).status, 200, host);
    }
  }
});

test('a node that listens beyond loopback serves programs under any host name', async () => {
  const server = await startTestServer({ host: '0.0.0.0' });
  const programs: Headers[] = [
    { 'user-agent': 'curl/8.5.0' },
    // Node's `fetch`, and so `mkv`, over plain HTTP to another machine.
    { 'user-agent': 'node', 'accept-language': '*' },
    { 'user-agent': 'node', 'accept-language': '*', 'sec-fetch-mode': 'cors' },
    { 'user-agent': 'Mozilla/5.0 (Windows NT 10.0; en-US) PowerShell/7.4.0' },
  ];
  for (const headers of programs) {
    const { status } = await ask(server, SET[0], { ...headers, host: 'kv.prod.svc' }, SET[1]);
    assert.equal(status, 200, JSON.stringify(headers));
  }
});

test('configured names admit proxies and pages that use them', async () => {
  const server = await startTestServer({ httpNames: ['kv.example.com', 'app.example.com'] });
  const welcome: Headers[] = [
    { host: 'kv.example.com' },
    { 'sec-fetch-site': 'same-site', origin: 'https://app.example.com:8443' },
    { origin: 'http://app.example.com' },
  ];
  for (const headers of welcome) {
    const { status } = await ask(server, SET[0], headers, SET[1]);
    assert.equal(status, 200, JSON.stringify(headers));
  }
  const other = { 'sec-fetch-site': 'same-site', origin: 'https://evil.example.com' };
  assert.equal((await ask(server, SET[0], other, SET[1])).status, 403);
});

test('health probes are exempt from the origin check', async () => {
  const server = await startTestServer();
  for (const path of ['/livez', '/readyz']) {
    const headers = { host: 'lb.example.com', 'sec-fetch-site': 'cross-site' };
    assert.equal((await ask(server, `GET ${path}`, headers)).status, 200, path);
  }
});
