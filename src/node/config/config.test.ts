import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NODE_EXIT_CODES } from '../../lib/kernel/cluster/node-exit-codes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { type Config, parseConfig } from './config.ts';
import { helpText, OPTIONS } from './config-options.ts';

const GOOD: Readonly<Record<string, string>> = {
  name: 'node0',
  'data-dir': '/data',
  'cluster-id': 'c1',
  roles: 'prophet,data',
  listen: '127.0.0.1:9080',
  http: '127.0.0.1:8080',
  'initial-prophet': 'node1=127.0.0.1:9081,node0=127.0.0.1:9080',
};

const UNPROTECTED = { MATRIXKV_UNPROTECTED: 'true' };

function parse(changes: Readonly<Record<string, string | undefined>>, environment = {}): Config {
  const argv = Object.entries({ ...GOOD, ...changes }).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}`, value],
  );
  return parseConfig(argv, environment);
}

function refusal(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    assert.ok(error instanceof MatrixError);
    assert.equal(error.code, 'INVALID_ARGUMENT');
    return error.text;
  }
  return assert.fail('The options were accepted');
}

test('parseConfig() fills in defaults, sorts the Prophet members and freezes the result', () => {
  const config = parse({});
  assert.deepEqual(config, {
    name: 'node0',
    dataDirectory: '/data',
    clusterId: 'c1',
    roles: { isProphet: true, isData: true },
    listen: { host: '127.0.0.1', port: 9080 },
    advertise: '127.0.0.1:9080',
    http: { host: '127.0.0.1', port: 8080 },
    httpAdvertise: '127.0.0.1:8080',
    prophetMembers: [
      { name: 'node0', address: '127.0.0.1:9080' },
      { name: 'node1', address: '127.0.0.1:9081' },
    ],
    maxReplicas: 3,
    isMaxReplicasDefault: true,
    isJoining: false,
    bootstrapExpect: 3,
    shardCapacityBytes: 64 * 2 ** 20,
    replicaLimits: { logEntriesMax: 10_000 },
    diskThresholds: { crowdedPercent: 80, fullPercent: 90, exhaustedPercent: 97 },
    storesPerVolume: 1,
    ballastBytes: undefined,
    storeDownAfterMs: 300_000,
    prepareAfterMs: 300_000,
    copyBytesPerSecond: 128 * 2 ** 20,
    splitLoad: 100,
    mergeAfterMs: 600_000,
    mergePercent: 75,
    hashCheckIntervalMs: 86_400_000,
    scrubIntervalMs: 24 * 3_600_000,
    labels: {},
    valueBytesMax: 2 ** 20,
    requestsMax: 8192,
    log: { level: 'info', format: 'auto' },
    exitWithParent: false,
  });
  assert.ok(Object.isFrozen(config) && Object.isFrozen(config.prophetMembers[0]));
});

test('parseConfig() prefers flags to the environment, and the environment to defaults', () => {
  const environment = { MATRIXKV_MAX_REPLICAS: '5', MATRIXKV_SHARD_CAPACITY: '1KiB' };
  const config = parse({ 'max-replicas': '1' }, environment);
  assert.equal(config.maxReplicas, 1);
  assert.equal(config.shardCapacityBytes, 1024);
  assert.equal(parse({}, environment).maxReplicas, 5);
  assert.equal(parse({}, environment).isMaxReplicasDefault, false);
});

test('parseConfig() reads labels, durations and a boolean flag', () => {
  const config = parse({ labels: 'zone=a,rack=r1', 'store-down-after': '10s' });
  assert.deepEqual(config.labels, { zone: 'a', rack: 'r1' });
  assert.equal(config.storeDownAfterMs, 10_000);
  const argv = Object.entries(GOOD).flatMap(([name, value]) => [`--${name}`, value]);
  assert.equal(parseConfig([...argv, '--exit-with-parent'], {}).exitWithParent, true);
  assert.equal(parse({}, { MATRIXKV_EXIT_WITH_PARENT: 'true' }).exitWithParent, true);
});

test('parseConfig() accepts label values from Kubernetes: empty, or a long Node name', () => {
  assert.deepEqual(parse({ labels: 'zone=,host=a' }).labels, { host: 'a' });
  const host = `ip-10-0-0-1.${'a'.repeat(62)}.${'b'.repeat(62)}.${'c'.repeat(62)}.internal`;
  assert.deepEqual(parse({ labels: `zone=eu-1a,host=${host}` }).labels, { zone: 'eu-1a', host });
});

test('parseConfig() strips the trailing dot of a fully qualified name', () => {
  const config = parse({
    'initial-prophet': 'node0=n0.peers.kv.svc.cluster.local.:9080',
    'http-advertise': 'n0.peers.:8080',
  });
  assert.equal(config.advertise, 'n0.peers.kv.svc.cluster.local:9080');
  assert.equal(config.httpAdvertise, 'n0.peers:8080');
  assert.deepEqual(config.prophetMembers, [{ name: 'node0', address: config.advertise }]);
});

test('parseConfig() derives the TLS mode from --tls and --tls-dir', () => {
  assert.equal(parse({}).tls, undefined);
  assert.equal(parse({ tls: 'off', 'tls-dir': 'pem' }).tls, undefined);
  assert.deepEqual(parse({ 'tls-dir': 'pem' }).tls, { mode: 'require', directory: 'pem' });
  const environment = { MATRIXKV_TLS: 'prefer', MATRIXKV_TLS_DIR: 'pem' };
  assert.deepEqual(parse({}, environment).tls, { mode: 'prefer', directory: 'pem' });
  assert.match(
    refusal(() => parse({ tls: 'require' })),
    /--tls require needs --tls-dir/,
  );
  assert.match(
    refusal(() => parse({ tls: 'on' })),
    /use one of off, prefer, require/,
  );
});

test('parseConfig() reads the options of authentication, which needs --tls require', () => {
  const auth = { MATRIXKV_AUTH: 'true' };
  assert.deepEqual(parse({ 'tls-dir': 'pem' }, auth).auth, { maxAgeMs: 3_600_000 });
  for (const tls of [{}, { 'tls-dir': 'pem', tls: 'prefer' }]) {
    assert.match(
      refusal(() => parse(tls, auth)),
      /^--auth needs --tls require/,
    );
  }
  const keys = { 'tls-dir': 'pem', 'service-account-keys': 'keys', 'cluster-id': 'c-recovered-1' };
  assert.match(
    refusal(() => parse(keys)),
    /needs --service-account-issuer/,
  );
  const accounts = { ...keys, 'service-account-issuer': 'https://issuer' };
  assert.equal(parse(accounts).auth, undefined);
  assert.deepEqual(parse(accounts, auth).auth?.serviceAccounts, {
    keysFile: 'keys',
    issuer: 'https://issuer',
    audience: 'matrixkv/c',
  });
});

test('parseConfig() allows a port beyond loopback only with --auth or --unprotected', () => {
  for (const host of ['localhost', '127.1.2.3', '[::1]']) parse({ http: `${host}:80` });
  for (const open of [
    { listen: '[::]:9080' },
    { http: '10.0.0.1:80' },
    { http: '127.example:80' },
    { 'etcd-listen': '0.0.0.0:2379=a' },
  ]) {
    for (const tls of [{}, { 'tls-dir': 'pem' }]) {
      const text = refusal(() => parse({ ...open, ...tls }));
      assert.match(text, /is not a loopback address.*--auth.*--unprotected/);
    }
    parse(open, UNPROTECTED);
    parse({ ...open, 'tls-dir': 'pem' }, { MATRIXKV_AUTH: 'true' });
  }
});

test('parseConfig() reads the names that proxies use', () => {
  const names = parse({ 'http-names': 'KV.example.com, app' }).httpNames;
  assert.deepEqual(names, ['kv.example.com', 'app']);
});

test('parseConfig() accepts a custom ballast size, or 0 for none', () => {
  assert.equal(parse({ ballast: '64MiB' }).ballastBytes, 64 * 2 ** 20);
  assert.equal(parse({ ballast: '0' }).ballastBytes, 0);
});

test('parseConfig() advertises its --initial-prophet address when it listens on all interfaces', () => {
  const config = parse(
    { listen: '0.0.0.0:9080', http: '[::]:8080', 'http-advertise': 'h:8080' },
    UNPROTECTED,
  );
  assert.equal(config.advertise, '127.0.0.1:9080');
  assert.equal(config.httpAdvertise, 'h:8080');
});

test('parseConfig() rejects each invalid value with the value and a remedy', () => {
  const cases: readonly [Record<string, string | undefined>, RegExp][] = [
    [{ name: undefined }, /^--name is missing: /],
    [{ name: 'a b' }, /^--name a b is not a valid name: use .* such as node0$/],
    [{ 'data-dir': '' }, /^--data-dir is missing: /],
    [{ 'cluster-id': '..' }, /^--cluster-id \.\. is not a valid name/],
    [{ roles: 'boss' }, /^--roles boss is not valid: use prophet, data or prophet,data$/],
    [{ roles: 'data' }, /^--initial-prophet lists node0, but --roles does not/],
    [{ name: 'node7' }, /has no member node7: add node7=HOST:PORT/],
    [{ listen: 'here' }, /^--listen here is not an address: use HOST:PORT/],
    [{ http: '127.0.0.1:99999' }, /^--http 127\.0\.0\.1:99999 is not an address/],
    [{ http: '127.0.0.1:9080' }, /^--http and --listen are both 127\.0\.0\.1:9080/],
    [{ http: '0.0.0.0:80' }, /^0\.0\.0\.0:80 is a wildcard address: set --http-advertise/],
    [{ advertise: '[::]:80' }, /set --advertise to a HOST:PORT/],
    [{ 'initial-prophet': 'node0' }, /^--initial-prophet node0 is not a list of members/],
    [{ 'initial-prophet': 'node0=a:1,node0=a:2' }, /has the same name twice/],
    [{ 'initial-prophet': 'node0=a:1,node1=a:1' }, /has the same address twice/],
    [{ 'max-replicas': '0' }, /^--max-replicas 0 is out of range: use .* from 1 to 7$/],
    [{ 'max-replicas': '1e0' }, /^--max-replicas 1e0 is out of range/],
    [{ 'bootstrap-expect': '-0' }, /bootstrap-expect/],
    [{ 'shard-capacity': '1' }, /^--shard-capacity 1 is not a size from 512 B to 4 GiB/],
    [
      { 'log-entries-max': '9' },
      /^--log-entries-max 9 is out of range: use .* from 10 to 1000000$/,
    ],
    [{ 'value-bytes-max': '9MiB' }, /^--value-bytes-max 9MiB is not a size from 1 B to 8 MiB/],
    [{ 'store-down-after': '10' }, /^--store-down-after 10 is not a duration .* such as 5m$/],
    [{ 'store-down-after': '1000h' }, /^--store-down-after 1000h is not a duration/],
    [{ 'disk-full-percent': '101' }, /^--disk-full-percent 101 is out of range/],
    [
      { 'disk-full-percent': '80' },
      /percent 80 and --disk-exhausted-percent 97 are not in ascending order: make/,
    ],
    [{ 'disk-exhausted-percent': '90' }, /are not in ascending order/],
    [{ 'copy-rate': '1KiB' }, /^--copy-rate 1KiB is not a size from 1 MiB to 1 TiB/],
    [{ ballast: 'much' }, /^--ballast much is not a size from 0 B to /],
    [{ memory: '512' }, /^--memory 512 is not a size from 1 MiB to 1024 TiB: use bytes or a unit/],
    [{ labels: 'zone' }, /^--labels zone is not a list of labels: use KEY=VALUE/],
    [{ labels: 'a=1,a=2' }, /has the same key twice/],
    [{ labels: 'a=,a=2' }, /has the same key twice/],
    [{ labels: `host=${'a'.repeat(254)}` }, /is not a list of labels/],
    [{ 'http-advertise': 'node0..:80' }, /^--http-advertise node0\.\.:80 is not an address/],
    [{ 'http-names': 'https://kv.example.com' }, /is not a list of names: use NAME,NAME without/],
    [{ 'http-names': 'kv.example.com:80' }, /^--http-names kv\.example\.com:80 is not a list/],
    [{ 'log-level': 'loud' }, /^--log-level loud is not valid: use one of debug, /],
    [{ surprise: 'x' }, /^Unknown option '--surprise': see --help/],
  ];
  for (const [changes, pattern] of cases) {
    assert.match(
      refusal(() => parse(changes)),
      pattern,
    );
  }
});

test('helpText() explains each exit code', () => {
  for (const code of Object.values(NODE_EXIT_CODES)) {
    assert.match(helpText(), new RegExp(`^  ${code}  \\w`, 'm'));
  }
});

test('helpText() names every option and its default', () => {
  for (const name of Object.keys(OPTIONS)) assert.ok(helpText().includes(`--${name}`), name);
  assert.match(helpText(), /--shard-capacity SIZE .*default 64MiB/);
  assert.match(helpText(), /--memory SIZE .*\n.*capped at 4GiB/);
});

test('parseConfig() accepts variables from a file that was saved on Windows', () => {
  const environment = { MATRIXKV_MAX_REPLICAS: '5\r', MATRIXKV_HTTP: '\ufeff127.0.0.1:8090 ' };
  const { maxReplicas, http } = parse({ http: undefined }, environment);
  assert.deepEqual([maxReplicas, http.port], [5, 8090]);
});

test('a member of Prophet that is not listed needs --join', () => {
  assert.match(
    refusal(() => parse({ name: 'node7' })),
    /or use --join if the member is added/,
  );
  assert.equal(parse({ name: 'node7' }, { MATRIXKV_JOIN: 'true' }).isJoining, true);
});

test('--etcd-listen can be repeated, binds keyspaces, and needs ports of its own', () => {
  const argv = Object.entries(GOOD).map(([name, value]) => `--${name}=${value}`);
  const repeated = ['--etcd-listen=127.0.0.1:2379', '--etcd-listen=[::1]:2380=a,0.0.0.0:2381=b'];
  const config = parseConfig([...argv, ...repeated, '--create-default-keyspace'], UNPROTECTED);
  assert.deepEqual(config.etcdListen, [
    { host: '127.0.0.1', port: 2379 },
    { host: '::1', port: 2380, keyspace: 'a' },
    { host: '0.0.0.0', port: 2381, keyspace: 'b' },
  ]);
  assert.equal(config.createsDefaultKeyspace, true);
  for (const [value, expected] of [
    ['2379', /is not an address/],
    ['127.0.0.1:2379=', /invalid keyspace name/],
    ['127.0.0.1:2379=A', /invalid keyspace name/],
    ['127.0.0.2:8080', /repeats port 8080/],
    ['127.0.0.1:2379=a,127.0.0.2:2379=b', /repeats port 2379/],
  ] as const) {
    assert.match(
      refusal(() => parse({ 'etcd-listen': value })),
      expected,
    );
  }
});

test('a flag with one dash is named whole, not as a group of short options', () => {
  assert.match(
    refusal(() => parseConfig(['-name=node0'], {})),
    /^Unknown option '-name=node0': options start with two dashes/,
  );
});
