// `mkv`, the client library and the examples of docs/develop/credentials.md against the nodes of
// `mkv local --auth`. All tests share one cluster.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { copyFile, readFile, rm, stat, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { inspect, promisify } from 'node:util';
import { parse as parseYaml } from 'yaml';
import { readCluster } from '../../../src/cli/local/cluster-file.ts';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { Client, type TlsOptions } from '../../../src/client/client.ts';
import { type ClientOptions, connect } from '../../../src/client/connect.ts';
import { dialTcpOn } from '../../../src/client/ports.ts';
import { toTrust } from '../../../src/client/tls-options.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SystemRandom } from '../../../src/lib/kernel/random.ts';
import { clientUri } from '../../../src/lib/tls/identity.ts';
import { issueCertificate, type Validity } from '../../../src/lib/tls/issue.ts';
import { LocalCluster } from '../../harness/local-cluster.ts';
import { findProgram } from '../../harness/programs.ts';
import { Prometheus } from '../../harness/prometheus.ts';
import { until } from '../../harness/until.ts';
import { PYTHON, skipWithout, startPython } from './python.ts';

const ROOT = join(import.meta.dirname, '../../..');
const WAIT_MS = 60_000;
const cluster = await LocalCluster.prepare(3);
const home = dirname(cluster.directory);
const address = `127.0.0.1:${cluster.port}`;
const guide = await readFile(join(ROOT, 'docs/develop/credentials.md'), 'utf8');
const [curl, prometheus] = [findProgram('curl'), findProgram('prometheus')];
const [lacksRequests, lacksGrpc] = await Promise.all(['requests', 'grpc_tools'].map(skipWithout));

// Commands find the cluster in the current directory, and the examples find their files there.
await symlink(cluster.directory, join(home, '.matrixkv'));
process.chdir(home);
after(async () => {
  process.chdir(ROOT);
  await cluster.close();
});
const banner = await cluster.start('--auth');
await copyFile('.matrixkv/tls/ca.crt', 'ca.crt');
const ca = await readFile('ca.crt', 'utf8');
const { clusterId } = must(await readCluster(cluster.directory), 'The cluster has started');
const ISSUER = `--cluster-id ${clusterId} --authority .matrixkv/tls`;

function mkv(line: string) {
  const words = line.split(' ').map((word) => (word === "''" ? '' : word));
  return runMkv(words, { environment: {} });
}

async function succeed(line: string): Promise<string> {
  const { code, out, notes } = await mkv(line);
  assert.equal(code, 0, `mkv ${line}: ${notes}`);
  return out;
}

async function assertFails(line: string, expected: { code: number; message: RegExp }) {
  const { code, notes } = await mkv(line);
  assert.match(notes, expected.message);
  assert.equal(code, expected.code, notes);
}

/** Replaces USER.token, and returns a function that revokes the new token on all nodes. */
async function createToken(user: string): Promise<() => Promise<void>> {
  await rm(`${user}.token`, { force: true });
  const { id } = JSON.parse(await succeed(`token create ${user} --file ${user}.token -o json`));
  await untilConfirmed();
  return async () => {
    await succeed(`token revoke ${id}`);
    await untilConfirmed();
  };
}

/** On a busy machine, a change may return before all nodes have confirmed it. */
async function untilConfirmed(): Promise<void> {
  await until({ what: 'all nodes use the policy', withinMs: WAIT_MS }, async () => {
    const { security } = JSON.parse((await mkv('status -o json')).out);
    return security.warnings.join();
  });
}

async function untilStatusShows(pattern: RegExp): Promise<void> {
  await until({ what: `the status matches ${pattern}`, withinMs: WAIT_MS }, async () => {
    const { out } = await mkv('status');
    return pattern.test(out) ? '' : `another status than ${out}`;
  });
}

/** The code blocks below a heading of the guide, for this cluster's port. */
function examples(heading: string): string[] {
  const section = guide.split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const blocks = section.replaceAll('127.0.0.1:8080', address).matchAll(/^```\w+\n(.*?)^```$/gms);
  return Array.from(blocks, ([, code = '']) => code);
}

async function shell(command: string): Promise<string> {
  const options = { env: { PATH: process.env['PATH'] } };
  return (await promisify(execFile)('sh', ['-c', command], options)).stdout;
}

function open(options: Partial<ClientOptions>) {
  return connect({ endpoints: [address], tls: { ca }, timeoutMs: WAIT_MS, ...options });
}

test('mkv local --auth prints commands that work as soon as it is ready', async () => {
  const printed = (words: string) => new RegExp(`npx mkv (.*${words}.*)`).exec(banner)?.[1] ?? '';
  await succeed(printed('user add'));
  const token = await succeed(printed('token create'));
  assert.match(token, /^mkv_[0-9a-f]{64}\n$/);
  await untilConfirmed();
  const { out } = await runMkv(['whoami'], { environment: { MKV_TOKEN: token } });
  assert.match(out, /^User: +me\nMethod: +token\n.*\nPermissions: .*read \(all keys\).*\nExpires/);
  await untilStatusShows(/^Access: +TLS require, authentication on$/m);
  assert.match((await cluster.local('status')).output, /node2 +ready/);
});

test('the admin certificate goes only to the addresses of the local cluster', async () => {
  await succeed('set greeting hello');
  for (const command of ['get greeting', 'stores']) {
    const anonymous = `-e localhost:${cluster.port} --tls-dir .matrixkv/tls ${command}`;
    await assertFails(anonymous, { code: 8, message: /--token-file/ });
  }
});

test('a token file is private, is never overwritten, and is not left behind', async () => {
  const [setup = ''] = examples('Connect with credentials');
  for (const line of setup.trim().split('\n')) await succeed(line.replace('mkv ', ''));
  assert.equal((await stat('app.token')).mode & 0o777, 0o600);
  await assertFails('token create app --file app.token', { code: 2, message: /exists/ });
  await assertFails('token create nobody --file lost.token', { code: 1, message: /nobody/ });
  assert.ok(!existsSync('lost.token'));
  await succeed('token create app --ttl 2d --description second');
  const tokens: Record<string, string>[] = JSON.parse(await succeed('token list app -o json'));
  const days = tokens.map(
    ({ createdAt = '', expiresAt = '' }) => (Date.parse(expiresAt) - Date.parse(createdAt)) / 864e5,
  );
  assert.deepEqual(new Set(days), new Set([2, 90]));
  assert.match(await succeed('token list'), /^[0-9a-f]{16} +app .*Z +second$/m);
});

test('mkv explains what a user may not do', async () => {
  await createToken('app');
  await succeed('--token-file app.token set shop/a 1');
  assert.match(await succeed('--token-file app.token scan shop/'), /shop\/a/);
  for (const [command, message] of [
    ['get greeting', /mkv whoami/],
    ['user list', /admin/],
    ['status', /accepted your credentials.*monitor/],
    ['verify --duration 1s', /monitor/],
  ] as const) {
    await assertFails(`--token-file app.token ${command}`, { code: 8, message });
  }
});

test('mkv verify authenticates to every node, and stops if it may not write', async () => {
  await succeed('user add checker --monitor --read mkv-verify/');
  await createToken('checker');
  const verify = `--token-file checker.token -e https://${address} verify --duration 1s`;
  await assertFails(verify, { code: 8, message: /read and write on mkv-verify/ });
  await succeed('user grant checker --write mkv-verify/');
  await untilConfirmed();
  const out = await succeed(verify);
  assert.ok(out.includes(`127.0.0.1:${cluster.port + 2}`), out);
  assert.doesNotMatch(out, /never confirmed|DENIED|UNAUTHENTICATED/);
});

test('direct permissions reach only their user, and end with it', async () => {
  assert.match(await succeed("role grant staff --read ''"), /^OK, created role staff with read/);
  assert.match(await succeed('role grant staff --monitor'), /monitor to the existing role staff/);
  await assertFails('user add staff --read a/', { code: 2, message: /would also grant read/ });
  await assertFails('user add bob --read a/ --role typo', { code: 1, message: /no role typo/ });
  await assertFails('user grant bob --read a/', { code: 1, message: /no user bob/ });
  assert.doesNotMatch(await succeed('role list'), /bob/);
  await succeed('user add bob --read a/ --write a/ --role staff');
  assert.match(await succeed('user add bob --read a/'), /to the existing user bob/);
  const mistyped = /not granted read "a": the user has the role staff, read "a\/", write "a\/"/;
  await assertFails('user revoke bob --read a', { code: 1, message: mistyped });
  await assertFails('user add staff --admin', { code: 2, message: /user bob has too/ });
  assert.match((await mkv('user revoke bob --read a/')).notes, /staff still grants read \(all/);
  await assertFails('user revoke bob --read a/', { code: 1, message: /bob/ });
  await succeed('role revoke staff --monitor');
  const listed = /^bob +\(own\),staff +write "a\/", read \(all keys\)$/m;
  assert.match(await succeed('user list'), listed);
  await succeed('user revoke bob --role staff');
  await succeed('user delete bob');
  await succeed('role delete staff');
  assert.doesNotMatch(await succeed('role list'), /bob|staff/);
  const added = await succeed('user add --service-account shop/app --read shop/');
  assert.equal(added, 'OK, created user system:serviceaccount:shop:app with read "shop/"\n');
});

test("an old tenant's certificate does not read the next tenant's keyspace", async () => {
  const get = `-e ${address} --tls-dir tenant get key --keyspace tenant`;
  const moveIn = async (value: string): Promise<void> => {
    await succeed('keyspace create tenant');
    await succeed('user add tenant --keyspace tenant');
    await succeed(`set key ${value} --keyspace tenant`);
    await untilConfirmed();
  };
  await succeed(`certs user tenant ${ISSUER}`);
  await moveIn('first');
  assert.equal(await succeed(get), 'first');
  for (const deletesUser of [false, true]) {
    await succeed('keyspace delete tenant --yes');
    if (deletesUser) await succeed('user delete tenant');
    await moveIn('next');
    await assertFails(get, { code: 8, message: /see `mkv whoami`/ });
    const whoami = `-e ${address} --tls-dir tenant whoami`;
    await assertFails(whoami, { code: 8, message: /former user tenant: issue a new one/ });
    await succeed(`certs user tenant --force ${ISSUER}`);
    assert.equal(await succeed(get), 'next');
  }
  await succeed('keyspace delete tenant --yes');
  await succeed('user delete tenant');
});

test('curl works with a token and with a certificate', { skip: curl.skip }, async () => {
  const revoke = await createToken('app');
  await succeed(`certs user app ${ISSUER}`);
  const [put = '', get = ''] = examples('curl');
  assert.match(await shell(put), /"version"/);
  assert.equal(await shell(get), '3');
  assert.equal(await shell(/^ +(curl .*greeting)/m.exec(banner)?.[1] ?? ''), 'hello');
  for (const command of [put, get]) {
    assert.match(await shell(command.replace('shop/', 'bank/')), /PERMISSION_DENIED/);
  }
  await revoke();
  assert.match(await shell(put), /UNAUTHENTICATED/);
});

test('Python requests works until its token is revoked', { skip: lacksRequests }, async () => {
  const revoke = await createToken('app');
  await using python = startPython(examples('Python requests').join(''), { cwd: home });
  const get = (key: string) => python.evaluate(`session.get(keys + '${key}').status_code`);
  assert.equal(await python.nextLine(), '5');
  assert.equal(await get('greeting'), '403');
  await revoke();
  assert.equal(await get('shop/pears'), '401');
});

test('Python gRPC sees a revocation and a new token', { skip: lacksGrpc }, async () => {
  const revoke = await createToken('app');
  const protoc = ['-m', 'grpc_tools.protoc', `-I${ROOT}/proto`, 'matrixkv/v1/kv.proto'];
  await promisify(execFile)(PYTHON, [...protoc, '--python_out=.', '--grpc_python_out=.']);
  await using python = startPython(examples('Python gRPC').join(''), { cwd: home });
  const get = (key: string) =>
    python.evaluate(`kv.Get.future(kv_pb2.GetRequest(key=b'${key}')).code().name`);
  assert.equal(await python.nextLine(), '7');
  assert.equal(await get('greeting'), 'PERMISSION_DENIED');
  await revoke();
  assert.equal(await get('shop/plums'), 'UNAUTHENTICATED');
  await createToken('app');
  assert.equal(await get('shop/plums'), 'OK');
});

test('Prometheus scrapes with a certificate or a token', {
  skip: prometheus.skip,
}, async (context) => {
  await succeed(`certs monitor ${ISSUER}`);
  await succeed('user add prometheus --monitor');
  await createToken('app');
  const revoke = await createToken('prometheus');
  const [certificate = '', token = ''] = examples('Prometheus');
  const jobs = { certificate, denied: token.replace('prometheus.token', 'app.token'), token };
  const scrapeConfigs = Object.entries(jobs).map(([name, text]) => ({
    ...parseYaml(text.replaceAll('_file: ', `_file: ${home}/`)),
    job_name: name,
  }));
  const server = await Prometheus.start(prometheus, { scrapeConfigs });
  context.after(() => server.close());
  const untilTargets = (expected: RegExp) =>
    until({ what: `the targets match ${expected}`, withinMs: WAIT_MS }, async () => {
      const { activeTargets } = await server.get<{ activeTargets: Record<string, string>[] }>(
        'targets',
      );
      const states = activeTargets.map(
        (one) => `${one['scrapePool']} ${one['lastError'] || one['health']}`,
      );
      return expected.test(states.sort().join('; ')) ? '' : `another state than ${states}`;
    });
  await untilTargets(/^certificate up; denied .*403.*; token up$/);
  await revoke();
  await untilTargets(/^certificate up; denied .*403.*; token .*401/);
});

test('the library serves users with one prefix, and users who may only write', async () => {
  await succeed('user add producer --write shop/');
  await succeed('shards split shop/m');
  await Promise.all([createToken('app'), createToken('producer')]);
  await using producer = await open({ token: await readFile('producer.token') });
  await using app = await open({ token: await readFile('app.token') });
  await app.deleteRange({ prefix: 'shop/' });
  for (const key of ['shop/a', 'shop/z']) await producer.put(key, '1');
  const names: string[] = [];
  await app.parallelScan({ prefix: 'shop/' }, (items) => {
    names.push(...items.map(({ name }) => name));
  });
  assert.deepEqual(names.sort(), ['shop/a', 'shop/z']);
  const denied = { code: 'PERMISSION_DENIED', outcome: 'not-applied', retry: 'no' };
  await assert.rejects(producer.get('shop/a'), denied);
  await assert.rejects(app.put('greeting', 'bye'), denied);
  await assert.rejects(app.count(), denied);
  await assert.rejects(open({}), { code: 'UNAUTHENTICATED' });
});

test('the library follows a replaced token, and reports a revoked one without showing it', async () => {
  const revokeFirst = await createToken('app');
  await using kv = await open({ token: () => readFile('app.token') });
  await kv.put('shop/a', 'first');
  const revokeSecond = await createToken('app');
  await revokeFirst();
  await kv.putMany(['shop/a', 'shop/b', 'shop/z'].map((key) => [key, 'second']));
  await revokeSecond();
  const error = await kv.put('shop/a', 'third').catch((failure) => failure);
  assert.deepEqual([error.code, error.outcome], ['UNAUTHENTICATED', 'not-applied']);
  const shown = inspect([kv, error], { depth: Number.POSITIVE_INFINITY, showHidden: true });
  assert.ok(!shown.includes((await readFile('app.token', 'utf8')).trim()));
  await createToken('app');
  assert.equal((await kv.get('shop/a'))?.text, 'second');
});

test('the library reconnects when its certificate is replaced or becomes valid', async () => {
  const authority = { cert: ca, key: await readFile('.matrixkv/tls/ca.key', 'utf8') };
  const subject = {
    commonName: 'app',
    uris: [clientUri(clusterId, { type: 'user', name: 'app' })],
  };
  const issue = (validity: Validity) =>
    issueCertificate(authority, { ...subject, hosts: [], ...validity });
  const [turnsAt, notAfter] = [Date.now() + 2000, Date.now() + 10 * WAIT_MS];
  let pair = await issue({ notBefore: 0, notAfter: turnsAt });
  const future = await issue({ notBefore: turnsAt, notAfter });
  const clock = new SystemClock();
  // Without `connect`, which fails for a certificate that is not valid at that moment.
  const create = (tls: TlsOptions): Client => {
    const options = { endpoints: [address], tls, discover: false, timeoutMs: WAIT_MS };
    const dial = dialTcpOn(clock, toTrust(options));
    return new Client({ clock, random: new SystemRandom(), dial }, options);
  };
  await using renewed = create({ ca, cert: () => pair.cert, key: () => pair.key });
  await using expiring = create({ ca, ...pair });
  await using early = create({ ca, ...future });
  const codeOf = (kv: Client): Promise<string> =>
    kv.ready().then(
      () => 'OK',
      ({ code }) => code,
    );
  await codeOf(renewed);
  pair = await issue({ notBefore: 0, notAfter });
  await until({ what: 'the certificates have swapped roles', withinMs: WAIT_MS }, async () => {
    const codes = (await Promise.all([expiring, early].map(codeOf))).join();
    return codes === 'UNAUTHENTICATED,OK' ? '' : `other results than ${codes}`;
  });
  const keys = Array.from({ length: 50 }, (_, index) => `shop/renewed/${index}`);
  const results = await renewed.putMany(keys.map((key) => [key, '1']));
  assert.ok(results.every(({ applied, existed }) => applied && !existed));
});

test('a change names a stopped node, which learns of it when it starts', async () => {
  const revoke = await createToken('app');
  assert.equal((await cluster.local('stop', 'node2')).code, 0);
  assert.match((await mkv('user add late')).notes, /not yet confirmed by .*node2/);
  await untilStatusShows(/warning: the settings of node2 are unknown/);
  assert.match((await cluster.local('start', 'node2')).output, /node2 .* is ready/);
  await revoke();
  const get = `--token-file app.token -e https://127.0.0.1:${cluster.port + 2} get shop/a`;
  await assertFails(get, { code: 8, message: /token/i });
});
