// The upgrade steps that need nodes of their own. Step 1, the version of Node.js, needs the
// package, and is in test/clients/package/install.release.test.ts.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OLDEST_CLUSTER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { fill, free, mountSmallDisk, unmountSmallDisk } from '../../chaos/faults/disks.ts';
import { runTool } from '../../chaos/tools.ts';
import { call } from '../../harness/http-calls.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import type { Started } from '../../harness/started-processes.ts';
import { until } from '../../harness/until.ts';
import { Cluster, NODES } from './cluster.ts';
import { Mkv, NEW, nodeOf, OLD, PATIENCE_MS } from './release.ts';

/** In a network namespace of its own, a node can listen on all addresses and expose nothing. */
const ISOLATED = ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];

test('step 2: beyond loopback, a node needs --unprotected and --http-names', async (t) => {
  const { code, output } = await runTool([...ISOLATED, 'true']);
  if (code !== 0) return t.skip(output);
  const nodes = await PlainNodes.prepare({ nodes: 1, start: { launcher: ISOLATED } });
  t.after(() => nodes.close());
  const { host, port } = new URL(nodes.url(0));
  const start = (release: string, ...flags: string[]): Started => {
    const everywhere = ['--http', `0.0.0.0:${port}`, '--http-advertise', host];
    return nodes.startRelease(nodeOf(release), 0, [...everywhere, ...flags]);
  };
  /** Calls the node under a host name, from a program and from a browser, and stops it. */
  const expect = async ({ pid }: Started, browser: RegExp): Promise<void> => {
    const curl = ['nsenter', '--net', `--target=${pid}`, 'curl', '-sS', '--noproxy', '*'];
    const get = [...curl, `${nodes.url(0)}/v1/kv`, '-H', 'Host: kv.example.com'];
    await until({ what: 'a program is served', withinMs: PATIENCE_MS, pollMs: 500 }, async () => {
      const { output } = await runTool(get);
      return output.includes('"items"') ? '' : `${output} ${nodes.output(0)}`;
    });
    assert.match((await runTool([...get, '-A', 'Mozilla/5.0'])).output, browser);
    await nodes.stop(0);
  };
  const flags = ['--unprotected', '--http-names', 'kv.example.com'];
  await expect(start(OLD), /"items"/);
  assert.equal((await start(NEW).ended).code, 2);
  assert.match(nodes.output(0), /--auth.*--unprotected/s);
  await expect(start(OLD, ...flags), /"items"/);
  await expect(start(NEW, '--unprotected'), /add the name to --http-names/);
  await expect(start(NEW, ...flags), /"items"/);
});

test('step 5: above 80 %, a volume rejects its largest tenant until it grows', async (t) => {
  const flags = ['--disk-crowded-percent=80', '--disk-full-percent=90'];
  const nodes = await PlainNodes.prepare({ nodes: 1, flags });
  const volume = nodes.dataDirectory(0);
  const problem = await mountSmallDisk(volume);
  t.after(async () => {
    await nodes.killAll();
    if (problem === '') await unmountSmallDisk(volume, false);
    await nodes.close();
  });
  if (problem !== '') return t.skip(problem);
  const mkv = new Mkv(NEW, volume, { MKV_ENDPOINT: nodes.url(0) });
  const send = async (path: string, json: object, headers = {}): Promise<string> => {
    const options = { method: 'POST', headers, body: JSON.stringify(json) } as const;
    const { status, body } = await call(nodes.url(0) + path, options);
    return status < 400 ? '' : body;
  };
  const put = (keyspace: string, bytes = 1): Promise<string> => {
    const pair = { key: btoa(`${bytes}`), value: btoa('.'.repeat(bytes)) };
    return send('/v3/kv/put', pair, { 'matrixkv-keyspace': keyspace });
  };
  const wait = { what: 'the level of the disk', withinMs: PATIENCE_MS, pollMs: 500 };

  nodes.startRelease(nodeOf(OLD), 0);
  await nodes.untilReady([0], PATIENCE_MS);
  for (const name of ['large', 'small']) assert.equal(await send('/v1/keyspaces', { name }), '');
  for (let count = 0; count < 12; count += 1) assert.equal(await put('large', 2 ** 20 + count), '');
  await fill(volume, 86);
  await until(wait, () => (/crowded/.test(nodes.output(0)) ? '' : nodes.output(0)));
  assert.equal(await put('large'), '');
  await nodes.stop(0);

  await nodes.start(0);
  await nodes.untilReady([0], PATIENCE_MS);
  await until(wait, async () => (/space exceeded/.test(await put('large')) ? '' : 'a rejection'));
  assert.equal(await put('small'), '');
  assert.match(await mkv.ok('status'), /keyspace large .*add disk space/);
  await free(volume);
  await until(wait, () => put('large'));
});

test('step 19: a new cluster waits for all its founders', async () => {
  await using cluster = await Cluster.prepare({ isProtected: false });
  for (const index of [0, 1]) cluster.start(index, NEW);
  await until({ what: 'the missing founder is named', withinMs: PATIENCE_MS }, () =>
    cluster.nodes.output(0).includes('"unreachable":["node2"]') ? '' : 'its name in the log',
  );
  assert.match(await cluster.send('GET /readyz'), /^503 .*all of --initial-prophet/s);
  cluster.start(2, NEW);
  await cluster.untilReady(NODES);
});

test('founders of both releases form a cluster that 0.2.0 can lead with a node down', async () => {
  await using cluster = await Cluster.prepare({ isProtected: false });
  for (const index of NODES) cluster.start(index, index === 2 ? OLD : NEW);
  await cluster.untilReady(NODES);
  // Only this node keeps the new release. It has usually led from the start.
  const newer = /node1.*leader/.test(await cluster.mkv.ok('prophet list')) ? 1 : 0;
  await cluster.restart(1 - newer, OLD);
  await cluster.nodes.kill(newer);
  await cluster.untilVersion(OLDEST_CLUSTER_VERSION, 2);
  await cluster.oldMkv.ok('keyspace create shop');
  await cluster.oldMkv.ok('user add alice');
});
