import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { before, test } from 'node:test';
import type { ValidateFunction } from 'ajv/dist/2020.js';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { parse } from 'yaml';
import { ERROR_CODES, MatrixError } from '../../lib/kernel/errors.ts';
import { writeConsoleFiles } from './testing/console-files.ts';
import type { TestServer } from './testing/memory-services.ts';
import { routesOfServer, startTestServer } from './testing/memory-services.ts';

const METHODS = ['get', 'put', 'post', 'delete'];
const DOCUMENT_ID = 'openapi.yaml';

type Tree = Readonly<Record<string, unknown>>;

let text = '';
let document: Tree = {};
const ajv = new Ajv2020({ strict: false, allErrors: true });

before(async () => {
  text = await readFile(new URL('../../../docs/openapi.yaml', import.meta.url), 'utf8');
  document = parse(text);
  ajv.addSchema(document, DOCUMENT_ID);
});

/** What lies at this path in the document; references on the way are followed. */
function at(...path: string[]): Tree | undefined {
  let node: unknown = document;
  for (const part of path) {
    node = follow(node);
    if (typeof node !== 'object' || node === null || !Object.hasOwn(node, part)) return undefined;
    node = Reflect.get(node, part);
  }
  return follow(node);
}

function follow(node: unknown): Tree | undefined {
  if (typeof node !== 'object' || node === null) return undefined;
  const reference: unknown = Reflect.get(node, '$ref');
  if (typeof reference !== 'string' || Object.keys(node).length > 1) return { ...node };
  return at(...reference.slice(2).split('/').map(unescapePointer));
}

/** Where the schema of an answer is, as a JSON pointer that no reference interrupts. */
function pointerTo(path: readonly string[]): string {
  let pointer = '#';
  let node: unknown = document;
  for (const part of path) {
    const reference: unknown =
      typeof node === 'object' && node !== null ? Reflect.get(node, '$ref') : undefined;
    if (typeof reference === 'string') {
      pointer = reference;
      node = at(...reference.slice(2).split('/').map(unescapePointer));
    }
    pointer += `/${part.replaceAll('~', '~0').replaceAll('/', '~1')}`;
    node = typeof node === 'object' && node !== null ? Reflect.get(node, part) : undefined;
  }
  return `${DOCUMENT_ID}${pointer.replaceAll('{', '%7B').replaceAll('}', '%7D')}`;
}

function unescapePointer(part: string): string {
  return part.replaceAll('~1', '/').replaceAll('~0', '~');
}

test('every route of the server is described, and everything described is a route', () => {
  const served = routesOfServer().map(({ method, path }) => `${method} ${path}`);
  const described = Object.keys(at('paths') ?? {}).flatMap((path) =>
    Object.keys(at('paths', path) ?? {})
      .filter((method) => METHODS.includes(method))
      .map((method) => `${method.toUpperCase()} ${path}`),
  );
  assert.deepEqual(described.sort(), served.sort());
  assert.ok(served.length >= 20);
});

test('every query parameter of a route is described, and every described one is known', () => {
  for (const { method, path, query } of routesOfServer()) {
    if (query === 'any') continue;
    const nodes = [
      at('paths', path, 'parameters'),
      at('paths', path, method.toLowerCase(), 'parameters'),
    ];
    const described = nodes
      .flatMap((parameters) => Object.values(parameters ?? {}).map(follow))
      .filter((parameter) => parameter?.['in'] === 'query')
      .map((parameter) => String(parameter?.['name']));
    assert.deepEqual(described.sort(), [...query, 'timeout'].sort(), `${method} ${path}`);
  }
});

test('every operation describes the permission of its route', () => {
  for (const { method, path, permission } of routesOfServer()) {
    const operation = at('paths', path, method.toLowerCase());
    const isPublic = JSON.stringify(operation?.['security']) === '[]';
    assert.equal(isPublic ? 'none' : operation?.['x-permission'], permission, `${method} ${path}`);
    assert.equal(
      at('paths', path, method.toLowerCase(), 'responses', '401') === undefined,
      isPublic,
    );
  }
});

test('the described error codes are the codes of the program', () => {
  const codes = at('components', 'schemas', 'Error', 'properties', 'code', 'enum');
  assert.deepEqual(Object.values(codes ?? {}).sort(), [...ERROR_CODES].sort());
});

/** One real call. `path` is the described path, `url` what is sent. */
interface Call {
  readonly method: string;
  readonly path: string;
  readonly url?: string;
  readonly init?: RequestInit;
  readonly status: number;
}

const KEY = { path: '/v1/kv/{key}', url: '/v1/kv/a' };
const PUT = { method: 'PUT', ...KEY };
const BATCH = { method: 'POST', path: '/v1/batch' };
const DRAIN = '/v1/stores/{id}/drain';
const LEADER = '/v1/shards/{id}/leader';
const SNAPSHOT = '/v1/snapshots/{id}';
const SNAPSHOT_URL = `/v1/snapshots/${'0'.repeat(32)}`;
const MEMBERS = '/v1/prophet/members';
const ROLE = '/v1/auth/roles/{name}';
const USER = '/v1/auth/users/{name}';
const TOKENS = '/v1/auth/tokens';
const KEYSPACE = '/v1/keyspaces/{name}';
const PERMISSIONS =
  '{"permissions":[{"type":"read","prefix":"a"},{"type":"keyspace","name":"a"},{"type":"admin"}]}';

/** A request about the role, user or keyspace `a`. */
function aboutA(method: string, path: string, body?: string): Call {
  return {
    method,
    path,
    url: path.replace('{name}', 'a'),
    init: { body: body ?? null },
    status: 200,
  };
}

function post(path: string, body: object): Call {
  return { method: 'POST', path, init: { body: JSON.stringify(body) }, status: 200 };
}

function restoreStep(step: string, body?: string): Call {
  const path = `/v1/restore/${step}`;
  return {
    method: 'POST',
    path,
    url: `${path}?backupId=a`,
    init: { body: body ?? null },
    status: 204,
  };
}

/** The first call grants it, after one write. */
const LEASE = '2.YQ.1';
const RENEW = { method: 'POST', path: '/v1/leases/{id}/renew', url: `/v1/leases/${LEASE}/renew` };

const CALLS: readonly Call[] = [
  { method: 'POST', path: '/v1/leases', init: { body: '{"name":"a","ttlMs":1000}' }, status: 201 },
  { ...PUT, url: `/v1/kv/leased?lease=${LEASE}`, status: 201 },
  { ...PUT, url: '/v1/kv/short?ttl=1h', status: 201 },
  { method: 'GET', path: '/v1/kv', status: 200 },
  { ...RENEW, status: 200 },
  { method: 'GET', path: '/v1/leases', status: 200 },
  { method: 'GET', path: '/v1/leases', url: '/v1/leases?continue=x', status: 400 },
  { method: 'GET', path: '/v1/leases/{id}', url: `/v1/leases/${LEASE}`, status: 200 },
  { method: 'GET', path: '/v1/leases/{id}', url: '/v1/leases/9.YQ.1', status: 404 },
  { method: 'GET', path: '/v1/lock', url: '/v1/lock?name=leased&encoding=base64', status: 200 },
  { method: 'GET', path: '/v1/lock', url: '/v1/lock?name=free', status: 200 },
  { method: 'GET', path: '/v1/lock', status: 400 },
  { method: 'DELETE', path: '/v1/leases/{id}', url: `/v1/leases/${LEASE}`, status: 204 },
  { ...RENEW, status: 404 },
  { ...PUT, url: '/v1/kv/short?keepTtl', status: 200 },
  { method: 'POST', path: '/v1/increment', init: { body: '{"key":"n","by":"-5"}' }, status: 200 },
  { method: 'POST', path: '/v1/increment', init: { body: '{"key":"short"}' }, status: 400 },
  {
    method: 'POST',
    path: '/v1/batch',
    init: { body: '{"writes":[{"type":"increment","key":"n"}]}' },
    status: 200,
  },
  { method: 'POST', path: '/v1/touch', init: { body: '{"key":"n","ttlMs":null}' }, status: 200 },
  {
    method: 'POST',
    path: '/v1/touch',
    init: { body: '{"key":"n","ttlMs":1,"if":1}' },
    status: 412,
  },
  { method: 'POST', path: '/v1/touch', init: { body: '{"key":"none","ttlMs":1}' }, status: 404 },
  { method: 'GET', path: '/v1/watch', url: '/v1/watch?initial', status: 200 },
  {
    method: 'GET',
    path: '/v1/watch',
    init: { headers: { accept: 'text/event-stream' } },
    status: 200,
  },
  { method: 'POST', path: '/v1/watch', init: { body: '{"token":"0"}' }, status: 200 },
  { ...PUT, init: { body: 'one' }, status: 201 },
  { ...PUT, init: { body: 'two' }, status: 200 },
  { ...PUT, init: { headers: { 'if-match': '"1"' } }, status: 412 },
  { ...PUT, init: { headers: { 'if-match': 'x' } }, status: 400 },
  { ...PUT, init: { body: new Uint8Array(2 ** 20 + 1) }, status: 413 },
  { method: 'GET', ...KEY, status: 200 },
  { method: 'GET', ...KEY, init: { headers: { 'if-none-match': '*' } }, status: 304 },
  { method: 'GET', ...KEY, init: { headers: { 'if-match': '"1"' } }, status: 412 },
  { method: 'GET', ...KEY, url: '/v1/kv/missing', status: 404 },
  { method: 'GET', path: '/v1/kv', url: '/v1/kv?limit=1', status: 200 },
  { method: 'GET', path: '/v1/kv', url: '/v1/kv?encoding=base64&keysOnly', status: 200 },
  { method: 'GET', path: '/v1/kv', url: '/v1/kv?limit=0', status: 400 },
  post('/v1/read', { keys: ['a', 'missing'], ranges: [{ limit: 1 }] }),
  post('/v1/read', { ranges: [{ keysOnly: true }], encoding: 'base64' }),
  { ...post('/v1/read/snapshots', { prefix: 'a' }), status: 201 },
  { ...post('/v1/read/snapshots/renew', { snapshot: 'x' }), status: 204 },
  { ...post('/v1/read/snapshots/close', { snapshot: 'x' }), status: 204 },
  { method: 'GET', path: '/v1/count', url: '/v1/count?prefix=a', status: 200 },
  { method: 'GET', path: '/v1/count', url: '/v1/count?limit=1', status: 400 },
  { method: 'DELETE', path: '/v1/range', url: '/v1/range?prefix=z', status: 200 },
  { method: 'DELETE', path: '/v1/range', url: '/v1/range?all=true&dryRun', status: 200 },
  { method: 'DELETE', path: '/v1/range', url: '/v1/range?prefix=', status: 400 },
  { ...BATCH, init: { body: '{"writes":[{"type":"put","key":"c","value":"x"}]}' }, status: 200 },
  { ...BATCH, init: { body: '{"writes":[{"type":"delete","key":"c","if":99}]}' }, status: 412 },
  { ...BATCH, init: { body: '{"writes":[]}' }, status: 400 },
  { method: 'POST', path: '/set', init: { body: '{"key":"b","value":"x"}' }, status: 200 },
  { method: 'POST', path: '/set', init: { body: '{' }, status: 400 },
  { method: 'GET', path: '/get', url: '/get?key=b', status: 200 },
  { method: 'GET', path: '/get', url: '/get?key=missing', status: 200 },
  { method: 'GET', path: '/get', status: 400 },
  { method: 'POST', path: '/delete', init: { body: '{"key":"b"}' }, status: 200 },
  { method: 'POST', path: '/delete', init: { body: '{"key":""}' }, status: 400 },
  { method: 'DELETE', ...KEY, init: { headers: { 'if-match': '"1"' } }, status: 412 },
  { method: 'DELETE', ...KEY, status: 204 },
  { method: 'GET', path: '/shards', status: 200 },
  { method: 'GET', path: '/v1/cluster', status: 200 },
  { method: 'GET', path: '/v1/stores', status: 200 },
  { method: 'GET', path: '/v1/shards', status: 200 },
  { method: 'GET', path: '/v1/shards', url: '/v1/shards?limit=1', status: 200 },
  { method: 'POST', path: '/v1/shards/split', init: { body: '{"key":"m"}' }, status: 200 },
  { method: 'POST', path: '/v1/shards/split', init: { body: '{"key":"m"}' }, status: 200 },
  { method: 'GET', path: '/v1/events', status: 200 },
  { method: 'GET', path: '/v1/stats', status: 200 },
  { method: 'GET', path: '/v1/options', status: 200 },
  { method: 'GET', path: '/console', init: { redirect: 'manual' }, status: 302 },
  { method: 'GET', path: '/console/', status: 200 },
  { method: 'GET', path: '/console/{file}', url: '/console/app.js', status: 200 },
  { method: 'GET', path: '/v1/stores/{id}/safety', url: '/v1/stores/7/safety', status: 200 },
  { method: 'GET', path: '/v1/stores/{id}/safety', url: '/v1/stores/9/safety', status: 404 },
  { method: 'POST', path: DRAIN, url: '/v1/stores/7/drain', status: 202 },
  { method: 'DELETE', path: DRAIN, url: '/v1/stores/7/drain', status: 200 },
  { method: 'POST', path: DRAIN, url: '/v1/stores/9/drain', status: 404 },
  {
    method: 'POST',
    path: LEADER,
    url: '/v1/shards/2/leader',
    init: { body: '{"storeId":7}' },
    status: 200,
  },
  { method: 'POST', path: LEADER, url: '/v1/shards/2/leader', status: 400 },
  { method: 'POST', path: MEMBERS, init: { body: '{"name":"a","address":"a:1"}' }, status: 202 },
  { method: 'POST', path: MEMBERS, status: 400 },
  { method: 'DELETE', path: `${MEMBERS}/{name}`, url: `${MEMBERS}/a?id=3`, status: 202 },
  { method: 'POST', path: `${MEMBERS}/{name}/replace`, url: `${MEMBERS}/a/replace`, status: 202 },
  aboutA('POST', `${ROLE}/grant`, PERMISSIONS),
  aboutA('POST', `${USER}/grant`, '{"roles":["a"]}'),
  { method: 'POST', path: TOKENS, init: { body: '{"user":"a"}' }, status: 201 },
  { method: 'GET', path: '/v1/auth/whoami', status: 200 },
  { method: 'GET', path: '/v1/auth/status', status: 200 },
  { method: 'DELETE', path: '/v1/auth/protection', status: 200 },
  { method: 'GET', path: '/v1/auth/roles', status: 200 },
  { method: 'GET', path: '/v1/auth/users', status: 200 },
  { method: 'GET', path: TOKENS, status: 200 },
  { method: 'DELETE', path: `${TOKENS}/{id}`, url: `${TOKENS}/${'0'.repeat(16)}`, status: 404 },
  aboutA('POST', `${ROLE}/revoke`, PERMISSIONS),
  aboutA('POST', `${USER}/revoke`, '{"roles":["a"]}'),
  aboutA('DELETE', ROLE),
  aboutA('DELETE', USER),
  { method: 'GET', path: '/v1/restore', status: 200 },
  { method: 'GET', path: '/v1/restore/count', url: '/v1/restore/count?backupId=a', status: 200 },
  { method: 'GET', path: '/v1/restore/count', status: 400 },
  restoreStep('begin', '{"versionFloor":1}'),
  restoreStep('split', '{"keys":[{"key":"m"}]}'),
  restoreStep('load'),
  restoreStep('policy', '{"revision":0,"roles":[],"users":[],"tokens":[]}'),
  restoreStep('finish'),
  { method: 'GET', path: '/v1/keyspaces', status: 200 },
  { method: 'GET', path: '/v1/keyspaces', url: '/v1/keyspaces?partial=true', status: 200 },
  { method: 'POST', path: '/v1/keyspaces', init: { body: '{"name":"a"}' }, status: 201 },
  aboutA('GET', KEYSPACE),
  aboutA('POST', `${KEYSPACE}/configure`, '{"retentionMs":0}'),
  aboutA('GET', `${KEYSPACE}/keys`),
  aboutA('GET', `${KEYSPACE}/leases`),
  aboutA('GET', `${KEYSPACE}/cluster`),
  aboutA('GET', `${KEYSPACE}/head`),
  aboutA('GET', `${KEYSPACE}/users`),
  aboutA('GET', `${KEYSPACE}/authorities`),
  { ...aboutA('GET', `${KEYSPACE}/changes`), url: '/v1/keyspaces/a/changes?revision=1&last=1' },
  {
    ...aboutA('POST', `${KEYSPACE}/load`, '\0'.repeat(8)),
    url: '/v1/keyspaces/a/load?source=s',
    status: 204,
  },
  {
    ...aboutA('POST', `${KEYSPACE}/amend`, '\0'.repeat(8)),
    url: '/v1/keyspaces/a/amend?source=s&sequence=1&revision=0',
    status: 204,
  },
  { ...aboutA('GET', `${KEYSPACE}/loaded`), url: '/v1/keyspaces/a/loaded?source=s' },
  {
    method: 'POST',
    path: `${KEYSPACE}/discard`,
    url: '/v1/keyspaces/a/discard?source=s',
    status: 204,
  },
  { method: 'POST', path: `${KEYSPACE}/open`, url: '/v1/keyspaces/a/open?source=s', status: 204 },
  { ...aboutA('DELETE', KEYSPACE), status: 204 },
  { ...aboutA('POST', `${KEYSPACE}/give-up`), status: 204 },
  { method: 'GET', path: '/v1/health', status: 200 },
  { method: 'GET', path: '/livez', status: 200 },
  { method: 'POST', path: '/v1/snapshots', init: { body: '{"perShard":true}' }, status: 201 },
  {
    method: 'GET',
    path: `${SNAPSHOT}/shards/{shard}`,
    url: `${SNAPSHOT_URL}/shards/1?store=1`,
    status: 200,
  },
  { method: 'POST', path: `${SNAPSHOT}/renew`, url: `${SNAPSHOT_URL}/renew`, status: 204 },
  { method: 'DELETE', path: SNAPSHOT, url: SNAPSHOT_URL, status: 204 },
  { method: 'GET', path: '/readyz', url: '/readyz?verbose', status: 200 },
  { method: 'GET', path: '/metrics', status: 200 },
  { method: 'GET', path: '/v1/openapi.yaml', status: 200 },
  { method: 'GET', path: '/', status: 200 },
];

test('real responses match their schemas on every route', async () => {
  const server = await startTestServer({ consoleDirectory: await writeConsoleFiles() });
  await server.fetch('/v1/kv/%FF', { method: 'PUT', body: Uint8Array.of(0xff) });
  for (const call of CALLS) await check(server, call);
  const tried = new Set(CALLS.map(({ method, path }) => `${method} ${path}`));
  for (const { method, path } of routesOfServer()) {
    assert.ok(tried.has(`${method} ${path}`), `${method} ${path} was not tried`);
  }
});

test('the responses of an unready node and a failing service match their schemas too', async () => {
  const server = await startTestServer();
  const checks = [
    { name: 'storage', problem: 'It is being opened' },
    { name: 'disk', problem: '', warning: 'It is nearly full' },
  ];
  server.admin.healthNow = { isLive: false, isReady: false, checks };
  await check(server, { method: 'GET', path: '/livez', status: 503 });
  await check(server, { method: 'GET', path: '/readyz', status: 503 });
  await check(server, { method: 'GET', path: '/v1/health', status: 200 });
  server.kv.failure = new MatrixError('UNAVAILABLE', 'Shard 2 has no leader');
  await check(server, { ...PUT, status: 503 });
  await check(server, { method: 'GET', path: '/get', url: '/get?key=a', status: 503 });
  server.kv.failure = new MatrixError('DISK_FULL', 'Disk of store 2 is nearly full');
  await check(server, { ...PUT, status: 507 });
});

test('the schemas reject invalid data', () => {
  const error = { error: 'x', code: 'NOT_FOUND', retry: 'no', outcome: 'unknown' };
  const validate = validatorOf(['components', 'responses', 'Error', 'content', 'application/json']);
  assert.ok(validate(error));
  for (const wrong of [{ ...error, code: 'X' }, { ...error, more: 1 }, { error: 'x' }, 'x']) {
    assert.equal(validate(wrong), false, JSON.stringify(wrong));
  }
});

test('the server serves the OpenAPI document', async () => {
  const { fetch } = await startTestServer();
  assert.equal(await (await fetch('/v1/openapi.yaml')).text(), text);
});

async function check(server: TestServer, call: Call): Promise<void> {
  const { method, path, url = path, init, status } = call;
  const name = `${method} ${url}`;
  const answer = await server.fetch(url, { ...init, method });
  assert.equal(answer.status, status, name);
  const operation = ['paths', path, method.toLowerCase(), 'responses'];
  const isDescribed = at(...operation, String(status)) !== undefined;
  const response = [...operation, isDescribed ? String(status) : 'default'];
  assert.ok(isDescribed || status >= 400, `${name}: ${status} is not described`);
  const [type = ''] = (answer.headers.get('content-type') ?? '').split(';');
  if (at(...response, 'content') === undefined) {
    assert.equal(type, '', `${name} has a body that is not described`);
    return;
  }
  const content = [...response, 'content', type];
  assert.ok(at(...content) !== undefined, `${name}: ${type} is not described`);
  for (const header of Object.keys(at(...response, 'headers') ?? {})) {
    if (header === 'Retry-After' || (header === 'ETag' && status === 412)) continue;
    if (at(...response, 'headers', header)?.['required'] === false) continue;
    assert.ok(answer.headers.has(header), `${name} has no ${header}`);
  }
  if (type !== 'application/json' && type !== 'application/x-ndjson') return answer.body?.cancel();
  const validate = validatorOf(content);
  const body: unknown = type === 'application/json' ? await answer.json() : await firstLine(answer);
  assert.ok(validate(body), `${name}: ${JSON.stringify(body)} ${ajv.errorsText(validate.errors)}`);
}

async function firstLine({ body }: Response): Promise<unknown> {
  let line = '';
  for await (const chunk of body ?? []) {
    line += Buffer.from(chunk).toString();
    if (line.endsWith('\n')) break;
  }
  return JSON.parse(line);
}

function validatorOf(content: readonly string[]): ValidateFunction {
  return ajv.compile({ $ref: pointerTo([...content, 'schema']) });
}
