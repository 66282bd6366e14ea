// Nodes on volumes that really fill up (lesson 16).

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, describe, test } from 'node:test';
import { listNumbered } from '../../../src/node/core/storage/files.ts';
import { diskSpaceOf } from '../../../src/node/integrity/disk/disk-space.ts';
import { fill, free, mountSmallDisk, unmountSmallDisk } from '../../chaos/faults/disks.ts';
import { call, type Reply } from '../../harness/http-calls.ts';
import { mkv } from '../../harness/local-cluster.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { pause, until } from '../../harness/until.ts';

const PATIENCE_MS = 60_000;
const VOLUME_BYTES = 192 * 2 ** 20;
/** On volumes as small as these LevelDB needs a larger part to work in. */
const EARLY = [
  '--disk-crowded-percent',
  '30',
  '--disk-full-percent',
  '35',
  '--disk-exhausted-percent',
  '90',
];
const USUAL = [
  '--disk-crowded-percent',
  '80',
  '--disk-full-percent',
  '90',
  '--disk-exhausted-percent',
  '97',
];
/** Most of the volume can be filled before the node reacts. */
const LATE = [
  '--disk-crowded-percent',
  '90',
  '--disk-full-percent',
  '92',
  '--disk-exhausted-percent',
  '94',
];
const MIB = 2 ** 20;
const BALLAST_BYTES = 8 * 2 ** 20;
const VALUE_BYTES = 256 * 1024;
const WRITERS = 4;
const SETTLE_MS = 2000;

/** Only root may mount volumes, and not in every container. */
const skip = await reasonToSkip();

describe('full disks', { timeout: 300_000, skip }, () => {
  let nodes: PlainNodes | undefined;
  const mounted: string[] = [];
  afterEach(async () => {
    await nodes?.killAll();
    for (const directory of mounted.splice(0)) await unmountSmallDisk(directory, false);
    await nodes?.close();
    nodes = undefined;
  });

  async function mount(directory: string, bytes = VOLUME_BYTES): Promise<void> {
    const problem = await mountSmallDisk(directory, bytes);
    assert.equal(problem, '');
    mounted.push(directory);
  }

  test('lesson 16: a full volume rejects new data, accepts deletes, and recovers automatically', async () => {
    nodes = await PlainNodes.prepare({ nodes: 3 });
    const small = [0, 1];
    for (const index of small) await mount(nodes.dataDirectory(index));
    for (const index of small) await nodes.start(index, ...EARLY);
    await nodes.start(2);
    await nodes.untilReady([0, 1, 2], PATIENCE_MS);
    const written: string[] = [];
    const refusal = await fillWithKeys(nodes, { small, written });
    const { code, outcome, retry } = JSON.parse(refusal.body);
    assert.deepEqual({ code, outcome, retry }, answer('DISK_FULL'));
    const { code: exitCode, output } = await mkv('status', '-e', nodes.url(2).slice(7));
    assert.equal(exitCode, 3, output);
    assert.match(
      output,
      /the disk of store \d \(node0\) is \d\d % full: it accepts only reads and deletes/,
    );
    const read = await call(`${nodes.url(2)}/v1/kv/${written[0]}`);
    assert.equal(read.status, 200);
    for (const key of written) {
      const deleted = await call(`${nodes.url(2)}/v1/kv/${key}`, { method: 'DELETE' });
      assert.equal(deleted.status, 204, deleted.body);
    }
    await untilWritable(nodes);
    for (const index of [0, 1, 2]) assert.ok(nodes.isRunning(index), nodes.output(index));
  });

  for (const valueBytes of [1000, VALUE_BYTES]) {
    test(`a tenant that fills the volume with values of ${valueBytes} bytes harms no neighbor`, async () => {
      nodes = await PlainNodes.prepare({ nodes: 1 });
      await mount(nodes.dataDirectory(0), 256 * MIB);
      await nodes.start(0, ...USUAL);
      await nodes.untilReady([0], PATIENCE_MS);
      const url = nodes.url(0);
      const etcd = (keyspace: string, method: string, body: object): Promise<Reply> =>
        call(`${url}/v3/kv/${method}`, {
          method: 'POST',
          headers: { 'matrixkv-keyspace': keyspace },
          body: JSON.stringify(body),
        });
      const putSmall = (): Promise<Reply> => etcd('small', 'put', { key: 'YQ==', value: 'YQ==' });
      for (const name of ['small', 'big', 'second'])
        assert.equal((await mkv('keyspace', 'create', name, '-e', url.slice(7))).code, 0);
      const { revision } = JSON.parse((await putSmall()).body).header;
      const random = (bytes: number): string => randomBytes(bytes).toString('base64');
      const putLarge = (keyspace: string): Promise<Reply> => {
        const success = Array.from({ length: Math.min(VALUE_BYTES / valueBytes, 128) }, () => ({
          request_put: { key: random(8), value: random(valueBytes) },
        }));
        return etcd(keyspace, 'txn', { success });
      };
      for (const keyspace of ['big', 'second', 'big', 'second']) {
        const writer = async (): Promise<void> => {
          while (!(await putLarge(keyspace)).body.includes('database space exceeded'));
        };
        await Promise.all(Array.from({ length: WRITERS }, writer));
        const reply = await putSmall();
        assert.equal(reply.status, 200, reply.body);
        await pause(SETTLE_MS);
      }
      const old = await etcd('small', 'range', { key: 'YQ==', revision });
      assert.equal(old.status, 200, old.body);

      await etcd('big', 'deleterange', { key: 'AA==', range_end: 'AA==' });
      await until({ what: 'the large tenant writes again', withinMs: PATIENCE_MS }, async () => {
        const { status, body } = await putLarge('big');
        return status === 200 ? '' : body;
      });
      assert.equal((await etcd('small', 'range', { key: 'YQ==', revision })).status, 200);
    });
  }

  test('lesson 16: a write that finds no space stops the node, and the ballast lets it restart', async () => {
    nodes = await PlainNodes.prepare({ nodes: 1 });
    const directory = nodes.dataDirectory(0);
    await mount(directory);
    const flags = [...LATE, '--ballast', String(BALLAST_BYTES)];
    await nodes.start(0, ...flags);
    await nodes.untilReady([0], PATIENCE_MS);
    const ballast = join(directory, 'ballast');
    await untilBallast(directory);
    assert.equal((await put(nodes, 'kept')).status, 201);
    await failInWrite(nodes, directory);
    assert.match(nodes.output(0), /Cannot write to storage .*[Nn]o space left on device/);
    // Nothing was freed: the ballast is all that there is.
    await nodes.start(0, ...flags);
    await nodes.untilReady([0], PATIENCE_MS);
    assert.ok(await isWarned(nodes, 0));
    await assert.rejects(stat(ballast));
    assert.equal((await call(`${nodes.url(0)}/v1/kv/kept`)).status, 200);
    assert.equal((await call(`${nodes.url(0)}/v1/kv/kept`, { method: 'DELETE' })).status, 204);
    await free(directory);
    await untilWritable(nodes);
  });

  test('a burst at 87 % stops near 90 %, and deletes free the volume after a restart', async () => {
    const lone = await PlainNodes.prepare({ nodes: 1, flags: USUAL });
    nodes = lone;
    const directory = lone.dataDirectory(0);
    await mount(directory, 512 * MIB);
    await lone.start(0);
    await lone.untilReady([0], PATIENCE_MS);
    const keys = Array.from({ length: 100 }, (_, n) => `${lone.url(0)}/v1/kv/k${n}`);
    const large = { method: 'PUT', body: randomBytes(MIB / 2).toString('hex') } as const;
    for (const key of keys.slice(0, 20)) assert.equal((await call(key, large)).status, 201);
    await fill(directory, 87);
    await until({ what: 'the node has measured', withinMs: PATIENCE_MS }, async () =>
      /disk: 8\d %/.test((await call(`${lone.url(0)}/readyz`)).body) ? '' : 'a warning',
    );
    await Promise.all(keys.slice(20).map((key) => call(key, large)));
    assert.doesNotMatch(lone.output(0), /exhausted/);
    assert.ok((await walBytes(directory)) <= 21 * MIB);
    await lone.kill(0);
    // Without a ballast and without a free block, as older versions could leave a volume.
    await fill(directory, 100);
    await lone.start(0);
    await lone.untilReady([0], PATIENCE_MS);
    for (const key of keys) {
      const { status, body } = await call(key, { method: 'DELETE' });
      assert.ok(status === 204 || status === 404, body);
    }
    await until({ what: 'the space is free', withinMs: PATIENCE_MS, pollMs: 200 }, async () => {
      const { freeBytes } = await diskSpaceOf(directory)();
      return freeBytes > 30 * MIB ? '' : `${freeBytes} bytes are free`;
    });
  });

  test('a node that shares its volume uses only its share of it', async () => {
    const flags = [...USUAL, '--stores-per-volume', '4'];
    const lone = await PlainNodes.prepare({ nodes: 1, flags });
    nodes = lone;
    await mount(lone.dataDirectory(0), 512 * MIB);
    await lone.start(0);
    await lone.untilReady([0], PATIENCE_MS);
    await until({ what: 'the store reports its share', withinMs: PATIENCE_MS }, async () => {
      const [{ capacityBytes }] = JSON.parse((await call(`${lone.url(0)}/v1/stores`)).body).stores;
      return capacityBytes > 0 && capacityBytes <= 128 * MIB ? '' : `${capacityBytes} bytes`;
    });
  });
});

async function reasonToSkip(): Promise<string | false> {
  const directory = await makeDirectory();
  const problem = await mountSmallDisk(directory, 2 ** 20);
  if (problem === '') await unmountSmallDisk(directory, false);
  await removeDirectory(directory);
  return problem === '' ? false : problem;
}

async function untilWritable(nodes: PlainNodes): Promise<void> {
  await until({ what: 'writes are taken again', withinMs: PATIENCE_MS, pollMs: 200 }, async () => {
    const again = await put(nodes, 'again');
    return again.status < 300 ? '' : `${again.status} ${again.body}`;
  });
}

async function untilBallast(directory: string): Promise<void> {
  await until({ what: 'the ballast is there', withinMs: PATIENCE_MS }, async () => {
    const ballast = await stat(join(directory, 'ballast')).catch(() => undefined);
    return ballast?.size === BALLAST_BYTES ? '' : 'all of it';
  });
}

async function walBytes(directory: string): Promise<number> {
  const files = await listNumbered(join(directory, 'db'), 'RAFTLOG-');
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}

function answer(code: string): object {
  return { code, outcome: 'not-applied', retry: 'later' };
}

/** Through the node that has room; its value does not compress. */
function put(nodes: PlainNodes, key: string, bytes = VALUE_BYTES): Promise<Reply> {
  const body = randomBytes(bytes / 2).toString('hex');
  return call(`${nodes.url(nodes.count - 1)}/v1/kv/${key}`, { method: 'PUT', body });
}

/**
 * Writes until data is refused for good: LevelDB takes more space while it works than when it is
 * done, so that the first refusals pass by themselves. Returns the last one.
 */
async function fillWithKeys(
  nodes: PlainNodes,
  { small, written }: { readonly small: readonly number[]; readonly written: string[] },
): Promise<Reply> {
  for (let round = 0; round < 50; round += 1) {
    await writeUntilRefused(nodes, written);
    await pause(SETTLE_MS);
    const warned = await Promise.all(small.map((index) => isWarned(nodes, index)));
    const late = await put(nodes, 'late');
    if (late.status === 507 && warned.every(Boolean)) return late;
  }
  return assert.fail('It was never rejected permanently');
}

async function writeUntilRefused(nodes: PlainNodes, written: string[]): Promise<void> {
  let isRefused = false;
  const writer = async (): Promise<void> => {
    for (let n = 0; !isRefused && n < 10_000; n += 1) {
      const key = randomBytes(8).toString('hex');
      const { status, body } = await put(nodes, key);
      if (status === 507) isRefused = true;
      // While leaders move it may be unknown what became of a write.
      else if (status === 201 || status === 504) written.push(key);
      else if (status !== 429) assert.fail(`${status} ${body}`);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, writer));
}

async function isWarned(nodes: PlainNodes, index: number): Promise<boolean> {
  const { status, body } = await call(`${nodes.url(index)}/readyz`);
  assert.equal(status, 200, body);
  return /\[!\] disk: \d+ % of the disk is used: the store accepts only deletes/.test(body);
}

/** A look at the disk may come before the next write, so that the ballast goes: then again. */
async function failInWrite(nodes: PlainNodes, directory: string): Promise<void> {
  for (let attempt = 0; attempt < 5; attempt += 1) {
    await fill(directory, 89);
    await fill(directory, 100);
    const isOver = async (): Promise<string> => {
      if (!nodes.isRunning(0)) return '';
      // Too large for a preallocated WAL segment.
      await put(nodes, 'none', MIB).catch(() => {});
      const { body } = await call(`${nodes.url(0)}/readyz`).catch(() => ({ body: '' }));
      return body.includes('% of the disk is used') ? '' : 'it goes on';
    };
    await until({ what: 'the disk is full', withinMs: PATIENCE_MS }, isOver);
    if (!nodes.isRunning(0)) return;
    await free(directory);
    await untilBallast(directory);
  }
  assert.fail('It released the ballast each time');
}
