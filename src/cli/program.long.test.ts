// The commands about the cluster against a server that answers as a node does, with JSON on a real
// socket.

import assert from 'node:assert/strict';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { afterEach, beforeEach, test } from 'node:test';
import { findFreeAddress } from '../node/core/transport/testing/free-address.ts';
import { formatTable } from './output/table.ts';
import { type Result, runMkv } from './testing/run-mkv.ts';

type Handler = (request: IncomingMessage, response: ServerResponse) => void;

let server: Server;
let endpoint = '';
let handler: Handler;
let seen: string[] = [];

beforeEach(async () => {
  seen = [];
  server = createServer((request, response) => {
    seen.push(`${request.method} ${request.url}`);
    handler(request, response);
  });
  await new Promise<void>((resolve) => server.listen({ host: '127.0.0.1', port: 0 }, resolve));
  const address = server.address();
  assert.ok(typeof address === 'object' && address !== null);
  endpoint = `http://127.0.0.1:${address.port}`;
});

afterEach(async () => {
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
});

function mkv(args: readonly string[]): Promise<Result> {
  return runMkv(args, { environment: { MKV_ENDPOINT: endpoint } });
}

function respond(status: number, body: unknown): void {
  handler = (_request, response) => {
    response.writeHead(status).end(JSON.stringify(body));
  };
}

const VOTER = { name: 'node0', address: 'h:1', id: 1, state: 'voter', isUp: true };
const CLUSTER = {
  clusterId: 'c1',
  version: '0.1.0',
  bootstrapped: true,
  maxReplicas: 3,
  prophet: { leader: 'node0', term: 2, members: [VOTER] },
  clusterVersion: 17,
  stores: 4,
  storesUp: 4,
  shards: 1,
  shardsUnderReplicated: 0,
  shardsWithoutLeader: 0,
  damagedReplicas: [],
};
const STORE = {
  id: 4,
  name: 'node3',
  address: '127.0.0.1:9083',
  httpAddress: '127.0.0.1:8083',
  state: 'up',
  shards: 2,
  leaders: 1,
  sizeBytes: 2048,
  lastHeartbeatMs: 1200,
  version: '0.1.0',
  labels: {},
  blockedBy: '',
  capacityBytes: 1000,
  freeBytes: 400,
  diskLevel: 'roomy',
  damagedReplicas: 0,
};

function serveCluster(cluster: object, store: object): void {
  handler = (request, response) => {
    const body = request.url === '/v1/cluster' ? cluster : { stores: [store] };
    response.writeHead(200).end(JSON.stringify(body));
  };
}

test('status is not healthy while the cluster is closed for a restore, or may be', async () => {
  const cases: readonly (readonly [status: number, restore: object, problem?: RegExp])[] = [
    [200, { state: 'empty', awaited: true }, /awaits a restore/],
    [200, { state: 'restoring', backupId: 'b' }, /- the cluster is closed for a restore/],
    [200, { state: 'finishing', backupId: 'b' }, /- the cluster is closed for a restore/],
    [504, { code: 'TIMEOUT', error: 'Shard 1 is slow' }, /may be closed .*Shard 1 is slow/],
    [200, { state: 'empty' }],
    [200, { state: 'restored', backupId: 'b', awaited: true }],
    [404, { code: 'NOT_FOUND', error: 'A proxy hides the route' }],
  ];
  for (const [status, restore, problem] of cases) {
    serveCluster(CLUSTER, STORE);
    const serveRest = handler;
    handler = (request, response) => {
      if (request.url !== '/v1/restore') serveRest(request, response);
      else response.writeHead(status).end(JSON.stringify(restore));
    };
    const { code, out } = await mkv(['status']);
    const { healthy } = JSON.parse((await mkv(['status', '-o', 'json'])).out);
    assert.deepEqual([code, healthy], problem ? [3, false] : [0, true], out);
    assert.match(out, problem ?? /^Health: +healthy$/m);
  }
});

test('status reports a healthy cluster, or every reason why it is not', async () => {
  serveCluster(CLUSTER, STORE);
  const healthy = await mkv(['status']);
  assert.equal(healthy.code, 0);
  assert.match(healthy.out, /^Health: +healthy$/m);
  serveCluster({ ...CLUSTER, shardsUnderReplicated: 2 }, { ...STORE, state: 'down' });
  const sick = await mkv(['status']);
  assert.equal(sick.code, 3);
  assert.match(sick.out, /- 2 shards with too few replicas\n +- store 4 \(node3\) is down/);
  const named = { shardsUnderReplicated: 2, underReplicatedShardIds: [5, 7] };
  serveCluster({ ...CLUSTER, ...named }, STORE);
  assert.match((await mkv(['status'])).out, /- 2 shards with too few replicas \(shards 5, 7\)\n/);
  serveCluster({ ...CLUSTER, ...named, shardsUnderReplicated: 20 }, STORE);
  assert.match(
    (await mkv(['status'])).out,
    /- 20 shards with too few replicas \(shards 5, 7, \.\.\.\)\n/,
  );
  const json: unknown = JSON.parse((await mkv(['status', '-o', 'json'])).out);
  assert.ok(typeof json === 'object' && json !== null && 'healthy' in json);
  assert.equal(json.healthy, false);
});

test('status does not count a store as up if it has just missed its heartbeats', async () => {
  const members = [{ name: 'node3', address: 'h:1', isUp: false }];
  const prophet = { ...CLUSTER.prophet, members };
  serveCluster({ ...CLUSTER, prophet }, { ...STORE, lastHeartbeatMs: 1800 });
  assert.match((await mkv(['status'])).out, /^Stores: +3 of 4 up; node3 is unreachable$/m);
  serveCluster(CLUSTER, { ...STORE, lastHeartbeatMs: 5000 });
  assert.match((await mkv(['status'])).out, /^Stores: +3 of 4 up; node3 is unreachable$/m);
  // Its member of Prophet is out of service, and its data is served.
  serveCluster({ ...CLUSTER, prophet }, { ...STORE, lastHeartbeatMs: 900 });
  assert.match((await mkv(['status'])).out, /^Stores: +4 of 4 up$/m);
  // The cluster itself does not count it any more.
  serveCluster({ ...CLUSTER, storesUp: 3 }, { ...STORE, state: 'down', lastHeartbeatMs: 20_000 });
  assert.match((await mkv(['status'])).out, /^Stores: +3 of 4 up$/m);
});

test('status and stores show the disk usage', async () => {
  const disk = { capacityBytes: 1000, freeBytes: 85, diskLevel: 'full' };
  serveCluster(CLUSTER, { ...STORE, ...disk });
  const full = await mkv(['status']);
  assert.equal(full.code, 3);
  assert.match(
    full.out,
    /- the disk of store 4 \(node3\) is 91 % full: it accepts only reads and deletes/,
  );
  assert.match((await mkv(['stores'])).out, / 2 KiB +91 % full +1.2 s ago$/m);
  serveCluster(CLUSTER, { ...STORE, ...disk, diskLevel: 'exhausted' });
  assert.match((await mkv(['status'])).out, /is 91 % exhausted: it accepts only reads and deletes/);
  for (const calm of [
    { ...disk, diskLevel: 'crowded' },
    { ...disk, state: 'removed' },
  ]) {
    serveCluster(CLUSTER, { ...STORE, ...calm });
    assert.equal((await mkv(['status'])).code, 0);
  }
  serveCluster(CLUSTER, { ...STORE, diskLevel: undefined });
  assert.match((await mkv(['stores'])).out, / 2 KiB +- +1.2 s ago$/m);
});

test('status and stores report corrupt replicas and what happens to them', async () => {
  const damage = { shardId: 5, replicaId: 7, storeId: 4, blockedBy: '' };
  const damagedReplicas = [damage, { ...damage, shardId: 0, blockedBy: 'it has no majority' }];
  serveCluster({ ...CLUSTER, damagedReplicas }, { ...STORE, damagedReplicas: 3 });
  const { code, out } = await mkv(['status']);
  assert.equal(code, 3);
  assert.match(out, /- shard 5: replica on store 4 \(node3\) is corrupt and being replaced$/m);
  assert.match(out, /- the Prophet member on store 4 .* cannot be replaced: it has no majority$/m);
  assert.match(out, /- 1 more corrupt replica$/m);
  assert.match((await mkv(['stores'])).notes, /node3 has 3 corrupt replicas out of service/);
});

test('status uses the singular for one replica and one store', async () => {
  serveCluster({ ...CLUSTER, maxReplicas: 1, bootstrapped: false, stores: 0 }, STORE);
  const { out } = await mkv(['status']);
  assert.match(out, /^Shards: +1, 1 replica each$/m);
  assert.match(out, /- waiting for 1 store to bootstrap, 0 registered$/m);
  serveCluster(CLUSTER, STORE);
  assert.match((await mkv(['status'])).out, /^Shards: +1, 3 replicas each$/m);
});

test('stores and shards print tables, and a store is drained by name', async () => {
  serveCluster(CLUSTER, { ...STORE, blockedBy: 'no other store has room' });
  const stores = await mkv(['stores']);
  assert.match(stores.out, /^4 +node3 +up +127.0.0.1:8083 .* 2 KiB +60 % +1.2 s ago$/m);
  assert.match(stores.notes, /node3 cannot be drained: no other store has room/);
  await mkv(['stores', 'drain', 'node3']);
  await mkv(['stores', 'cancel-drain', '4']);
  assert.equal((await mkv(['stores', 'drain', 'node9'])).code, 1);
  assert.ok(seen.includes('POST /v1/stores/4/drain') && seen.includes('DELETE /v1/stores/4/drain'));
  const shard = {
    id: 1,
    start: '',
    end: 'AP8=',
    encoding: 'base64',
    epoch: { generation: 2, confVersion: 3 },
    replicas: [
      { replicaId: 10, storeId: 1, role: 'voter' },
      { replicaId: 11, storeId: 4, role: 'learner' },
    ],
    leaderStoreId: 1,
    sizeBytes: 100,
    keys: 7,
  };
  respond(200, { shards: [shard] });
  const shards = await mkv(['shards', '--local']);
  assert.match(shards.out, /^1 +\(first key\) +0x00ff +1 +1,4 \(learner\) +7 +100 B +2\.3$/m);
  assert.equal(seen.at(-1), 'GET /v1/shards?local=true');
  const load = { readsPerSecond: 900, writesPerSecond: 30, isUnsplittable: true };
  respond(200, { shards: [{ ...shard, load }, shard] });
  const loads = / 2\.3 +900 reads\/s, 30 writes\/s \(hot, cannot be split\)\n.* 2\.3 +-\n$/;
  assert.match((await mkv(['shards'])).out, loads);
  const hotKey = { key: 'G1sy', encoding: 'base64' };
  const hot = { ...shard, id: 2, load: { ...load, splitObstacle: 'hot-key', hotKey } };
  respond(200, { shards: [{ ...shard, sizeBytes: 200 }, hot] });
  const byLoad = await mkv(['shards', '--sort-by', 'load']);
  assert.match(byLoad.out, /\n2 .*\n1 .*\n$/);
  assert.match(byLoad.notes, /Shard 2 is hot, and does not split: one key .*\n.* is 0x1b5b32$/);
  assert.match((await mkv(['shards', '--sort-by', 'size'])).out, /\n1 .*\n2 .*\n$/);
  assert.match((await mkv(['shards', '--local', '--sort-by', 'load'])).notes, /omit --local/);
  respond(200, { shards: ['shop', ''].map((keyspace) => ({ ...shard, keyspace })) });
  const listed = (await mkv(['shards'])).out;
  assert.match(listed, /^1 +keyspace: shop +- +1 .*\n1 +\(reserved for keyspaces\) +- +1 /m);
});

test('stores shows no last heartbeat for a removed store', async () => {
  serveCluster(CLUSTER, { ...STORE, state: 'removed' });
  assert.match((await mkv(['stores'])).out, / removed .* 60 % +-$/m);
});

test('a name resolves to the current store, not to a removed one with the same name', async () => {
  const stores = [{ ...STORE, id: 3, state: 'removed' }, STORE, { ...STORE, id: 5, name: '3' }];
  respond(200, { stores });
  const drained = await mkv(['stores', 'drain', 'node3']);
  assert.equal(seen.at(-1), 'POST /v1/stores/4/drain');
  assert.match(drained.out, /store 4 is draining: .* removed permanently\n$/);
  await mkv(['stores', 'drain', '3']);
  assert.equal(seen.at(-1), 'POST /v1/stores/3/drain');
});

const LOST = { name: 'node1', address: 'h:2', id: 2, state: 'voter', isUp: false };
const SUCCESSOR = { name: 'node1', address: 'h:2', id: 9, state: 'pending' };

function clusterWith(members: readonly object[]): object {
  const prophet = { ...CLUSTER.prophet, members };
  return { ...CLUSTER, prophet, clusterVersion: 18, clusterVersionBlockedBy: '' };
}

/** Each read gets the next list of members, and the last one stays. */
function serveMembers(lists: readonly (readonly object[])[], onChange?: Handler): void {
  let reads = 0;
  handler = (request, response) => {
    if (request.method === 'GET') {
      response.end(JSON.stringify(clusterWith(lists[reads] ?? lists.at(-1) ?? [])));
      reads += 1;
    } else if (onChange === undefined) response.writeHead(202).end('{}');
    else onChange(request, response);
  };
}

test('status warns of a limit, and still reports a healthy cluster', async () => {
  serveCluster({ ...CLUSTER, warnings: ['many shards'] }, STORE);
  const { code, out } = await mkv(['status']);
  assert.equal(code, 0);
  assert.match(out, /^Health: +healthy\n +warning: many shards$/m);
});

test('status shows the cluster version, and members that do not vote', async () => {
  serveCluster(CLUSTER, STORE);
  assert.match((await mkv(['status'])).out, /^Prophet: +node0; leader node0\nVersion: .* 17$/m);
  const blocked = { clusterVersionBlockedBy: 'node2 runs an older release' };
  serveCluster({ ...CLUSTER, ...blocked }, STORE);
  const upgrading = await mkv(['status']);
  assert.equal(upgrading.code, 0);
  assert.match(upgrading.out, /cluster version 17; not raised yet: node2 runs an older release$/m);
  serveCluster(clusterWith([VOTER, SUCCESSOR]), STORE);
  const { code, out } = await mkv(['status']);
  assert.equal(code, 3);
  assert.match(out, /- Prophet member node1 is waiting for its node$/m);
  assert.match(out, /^Prophet: +node0, node1 \(pending\); leader node0\nVersion: .* 18$/m);
});

test('prophet replace retries a lost request with the id that it read first', async () => {
  const lists = [
    [VOTER, LOST],
    [VOTER, { ...LOST, state: 'leaving' }, SUCCESSOR],
    [VOTER, SUCCESSOR],
  ];
  serveMembers(lists, ({ socket }, response) => {
    if (seen.length === 2) socket.destroy();
    else response.writeHead(202).end('{}');
  });
  const { code, out } = await mkv(['-e', `${endpoint},${endpoint}`, 'prophet', 'replace', 'node1']);
  assert.equal(code, 0);
  assert.match(out, /If its node is stopped, start it/);
  const [read, replace] = ['GET /v1/cluster', 'POST /v1/prophet/members/node1/replace?id=2'];
  assert.deepEqual(seen, [read, replace, replace, read, read]);
  seen = [];
  assert.equal((await mkv(['prophet', 'replace', 'node1'])).code, 0);
  assert.deepEqual(seen, [read, read]);
});

test('prophet explains --join in terms of cluster.json for a local cluster only', async () => {
  const serve = (clusterId: string, status: number, body: object): void => {
    handler = (request, response) => {
      const cluster = { ...clusterWith([VOTER, LOST]), clusterId };
      if (request.method === 'GET') response.end(JSON.stringify(cluster));
      else response.writeHead(status).end(JSON.stringify(body));
    };
  };
  const [local, add] = ['local-0123456789ab', ['prophet', 'add', 'node3', 'h:4']];
  const rejection = { error: 'Add --join to node0', code: 'PRECONDITION_FAILED' };
  for (const args of [add, ['prophet', 'remove', 'node1']]) {
    serve('c1', 412, rejection);
    const plain = await mkv(args);
    assert.equal(plain.notes.trim(), 'mkv: Add --join to node0.');
    serve(local, 412, rejection);
    const { code, notes } = await mkv(args);
    assert.equal(code, plain.code);
    assert.match(notes, /set "join": true at the top level of its cluster\.json/);
  }
  serve('c1', 202, { address: 'h:4' });
  assert.match((await mkv(add)).out, /--roles prophet,data --join --advertise h:4/);
  serve(local, 202, { address: 'h:4' });
  assert.match((await mkv(add)).out, /cluster\.json\ngives it "roles": "prophet,data"/);
});

test('prophet remove succeeds only when the member is gone', async () => {
  const remove = (timeout = '1m'): Promise<Result> =>
    mkv(['prophet', 'remove', 'node1', '--timeout', timeout]);
  serveMembers([[VOTER, LOST], [VOTER]]);
  assert.equal((await remove()).code, 0);
  assert.equal(seen[1], 'DELETE /v1/prophet/members/node1?id=2');
  assert.match((await remove()).notes, /Prophet has no member node1/);
  serveMembers([[VOTER, LOST], [VOTER]]);
  await mkv(['prophet', 'remove', 'node1', '--force']);
  assert.ok(seen.includes('DELETE /v1/prophet/members/node1?id=2&force=true'));
  serveMembers([
    [VOTER, LOST],
    [VOTER, { ...LOST, state: 'leaving' }],
  ]);
  assert.equal((await remove('1s')).code, 4);
  serveMembers([
    [VOTER, LOST],
    [VOTER, SUCCESSOR],
  ]);
  assert.match((await remove()).notes, /Another request changed node1/);
  seen = [];
  serveMembers([[VOTER, LOST]], ({ socket }, response) => {
    const rejection = { code: 'UNAVAILABLE', retry: 'no', outcome: 'not-applied' };
    if (seen.length === 2) socket.destroy();
    else response.writeHead(503).end(JSON.stringify(rejection));
  });
  assert.equal((await remove()).code, 4, 'The first attempt may have taken effect');
});

test('the help of drain says that it is permanent', async () => {
  for (const args of [['stores'], ['stores', 'drain']]) {
    assert.match((await mkv([...args, '--help'])).out, /A completed drain is permanent/);
  }
});

test('a command tries the next node if one is unreachable, and retries a transient error', async () => {
  const refusal = {
    error: 'No leader',
    code: 'UNAVAILABLE',
    retry: 'later',
    outcome: 'not-applied',
  };
  handler = (_request, response) => {
    if (seen.length === 1) response.writeHead(503).end(JSON.stringify(refusal));
    else response.writeHead(200).end(JSON.stringify({ stores: [STORE] }));
  };
  const result = await mkv(['-e', `${await findFreeAddress()},${endpoint}`, 'stores']);
  assert.equal(result.code, 0, result.notes);
  assert.equal(seen.length, 2);
  const nobody = await mkv(['-e', await findFreeAddress(), 'stores']);
  assert.equal(nobody.code, 3);
  assert.match(nobody.notes, /^mkv: No node is reachable at .*connection refused.*is running/);
});

test('only a command that changes something reports an unknown outcome', async () => {
  const late = { error: 'Nobody answered in time', retry: 'no', outcome: 'unknown' };
  respond(504, { ...late, code: 'TIMEOUT' });
  for (const command of ['status', 'stores', 'shards']) {
    const { code, notes } = await mkv([command]);
    assert.equal(code, 3, command);
    assert.match(notes, /Nobody answered in time/);
  }
  seen = [];
  handler = ({ method, socket }, response) => {
    if (method === 'POST') socket.destroy();
    else response.writeHead(200).end(JSON.stringify({ stores: [STORE] }));
  };
  const drain = await mkv(['-e', `${endpoint},${endpoint}`, 'stores', 'drain', 'node3']);
  assert.equal(drain.code, 4);
  assert.match(drain.notes, /may have taken effect/);
  assert.deepEqual(seen, ['GET /v1/stores', 'POST /v1/stores/4/drain']);
});

test('a command fails once every reachable node has advised to retry elsewhere', async () => {
  const refusal = { error: 'Prophet has no majority', code: 'UNAVAILABLE', outcome: 'not-applied' };
  respond(503, { ...refusal, retry: 'elsewhere' });
  const { code, notes } = await mkv(['-e', `${endpoint},${endpoint}`, 'stores']);
  assert.equal(code, 3);
  assert.match(notes, /Prophet has no majority/);
  assert.deepEqual(seen, ['GET /v1/stores', 'GET /v1/stores']);
});

test('a usage error has exit code 2 and sends no request', async () => {
  respond(200, {});
  for (const args of [
    [],
    ['fly'],
    ['get'],
    ['get', 'a', 'b'],
    ['set', 'k', 'v', '--if-version', '0'],
    ['set', 'k', 'v', '--if-version', '1', '--if-absent'],
    ['scan', '--limit', 'x'],
    ['get', 'k', '-o', 'xml'],
    ['get', 'k', '--timeout', '5'],
    ['get', 'k', '-e', 'ftp://h'],
    ['local', '--nodes', '0'],
    ['local', '--shard-capacity', '3'],
  ]) {
    assert.equal((await mkv(args)).code, 2, args.join(' '));
  }
  assert.deepEqual(seen, []);
  assert.equal((await mkv(['--version'])).out, '1.2.3\n');
});

test('a positional argument that is passed as an option is rejected with the correct usage', async () => {
  const { code, notes } = await mkv(['scan', '--prefix', 'x']);
  assert.equal(code, 2);
  assert.match(
    notes,
    /unknown option '--prefix'\n\(The prefix is a positional argument: mkv scan user:\)/,
  );
  for (const args of [
    ['set', '--key=a', '--value=b'],
    ['get', '--key', 'a'],
  ]) {
    assert.match(
      (await mkv(args)).notes,
      /\(The key is a positional argument: mkv get greeting, mkv set/,
    );
  }
});

test('every command has help, and the main page lists the exit codes', async () => {
  const main = await mkv(['--help']);
  assert.equal(main.code, 0);
  for (const name of [
    'local',
    'set',
    'get',
    'delete',
    'scan',
    'shards',
    'stores',
    'status',
    'prophet',
    'verify',
  ]) {
    assert.match(main.out, new RegExp(`^  ${name} `, 'm'));
    assert.match((await mkv([name, '--help'])).out, new RegExp(`^Usage: mkv ${name}`));
  }
  assert.match(main.out, /Exit codes:\n {2}0 {2}success/);
});

test('formatTable() keeps each cell on one line, and replaces control characters', () => {
  assert.equal(
    formatTable(['A', 'B'], [['x\n\u001b[31m', '']]),
    'A        B\nx\ufffd\ufffd[31m  -\n',
  );
});

test('events are a table with reasons, and missing members are noted', async () => {
  const event = {
    id: '4-2',
    type: 'store-down',
    time: '2026-01-02T03:04:05.678Z',
    severity: 'warning',
  };
  const events = [{ ...event, message: 'Store 7 (node1) is down', reason: 'No heartbeat' }];
  respond(200, { events, unreachable: ['node1'] });
  const table = await mkv(['events', '--limit', '5', '--after', '4-1']);
  assert.equal(seen.at(-1), 'GET /v1/events?limit=5&after=4-1');
  assert.match(
    table.out,
    /4-2 +2026-01-02T03:04:05Z +warning +Store 7 .* is down\. No heartbeat\n$/,
  );
  assert.match(table.notes, /no response from node1/);
  assert.deepEqual(JSON.parse((await mkv(['events', '-o', 'json'])).out), events);
});

test('a split reports the new shard, or that none was needed', async () => {
  respond(200, { shardId: 5, leftShardId: 9 });
  assert.match((await mkv(['shards', 'split', 'm'])).out, /shard 5 now starts at .* new shard 9/);
  assert.equal(seen.at(-1), 'POST /v1/shards/split');
  respond(200, { shardId: 5 });
  assert.match((await mkv(['shards', 'split', 'm'])).out, /shard 5 already starts at/);
});
