// Runs `examples/own-store` with its one command. The tests share the cluster, and run in order.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { findFreePorts } from '../../harness/free-ports.ts';
import { untilOutput } from '../../harness/mkv-node.ts';
import { kill, type Started, startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { eventually } from '../../harness/until.ts';

const EXAMPLE = join(import.meta.dirname, '../../../examples/own-store');
const NODES = [0, 1, 2, 3];
const WRITERS = 16;

const port = await findFreePorts(NODES.length);
const environment = { PORT: String(port), DATA: await makeDirectory() };
const main = startProgram([join(EXAMPLE, 'main.ts')], { environment });
const programs: Started[] = [main];
/** The acknowledged values, and the number of acknowledged writes. */
const values = new Map<string, string>();
let writes = 0;

after(async () => {
  for (const program of programs) program.signal('SIGKILL');
  // The nodes share the output of `main`, so this also waits for them.
  await Promise.all(programs.map(({ ended }) => ended));
  await removeDirectory(environment.DATA);
});

test('every node reads what another has written or deleted', async () => {
  for (const node of NODES) await untilOutput(main, new RegExp(`node${node} is process`));
  await eventually('the shard has a leader', async () => (await status(0)).leader >= 0);
  for (const node of NODES) {
    const value = 'x'.repeat([0, 1, 4096, 65_536][node] ?? 0);
    assert.equal(await put(node, `key${node}`, value), writes);
    await assertValues((node + 1) % NODES.length);
  }
  for (const node of NODES) {
    await put(node, 'deleted', 'value');
    const response = await call(node, '/keys/deleted', { method: 'DELETE' });
    writes += 1;
    assert.deepEqual(await response.json(), { revision: writes });
    assert.equal((await call((node + 1) % NODES.length, '/keys/deleted')).status, 404);
  }
  values.delete('deleted');
});

test('invalid requests are rejected', async () => {
  const unsized = { method: 'PUT', body: new Blob(['x']).stream(), duplex: 'half' } as const;
  for (const [path, request, code] of [
    ['/keys/', {}, 400],
    [`/keys/${'k'.repeat(257)}`, {}, 400],
    ['/keys/large', { method: 'PUT', body: 'x'.repeat(65_537) }, 400],
    ['/keys/large', unsized, 400],
    ['/keys/large', { method: 'POST' }, 405],
    ['/keys/large', {}, 404],
  ] as const) {
    assert.equal((await call(0, path, request)).status, code, path);
  }
});

test('the fourth node takes over the data of a lost leader, and each write counts once', async () => {
  const { leader: lost, voters } = await status(0);
  const [spare = 0] = NODES.filter((node) => !voters.includes(node));
  const [second = 0] = voters.filter((node) => node !== lost);

  // The leader dies among writes, so some of them are sent again although they are in the log.
  const before = writes;
  const revisions: number[] = [];
  const writers = Array.from({ length: WRITERS }, async (_, writer) => {
    for (let count = 0; count < 20; count += 1) {
      revisions.push(await put(spare, `writer${writer}-${count}`, `value ${count}`));
      if (revisions.length === 100) killNode(lost);
    }
  });
  await Promise.all(writers);
  assert.deepEqual(
    revisions.toSorted((a, b) => a - b),
    revisions.map((_, at) => before + at + 1),
  );

  const survivors = NODES.filter((node) => node !== lost);
  await eventually('the survivors are the voters', async () => {
    return String((await status(spare)).voters) === String(survivors);
  });

  // Make the new replica the only one that can lead, so that the reads come from its disk: it has
  // a write that `second` has missed, and the third replica is gone.
  const [third = 0] = survivors.filter((node) => node !== spare && node !== second);
  killNode(second);
  await put(spare, 'missed', 'value');
  killNode(third);
  programs.push(startProgram([join(EXAMPLE, 'node.ts'), String(second)], { environment }));
  await eventually('the store serves again', async () => (await call(spare, '/keys/missed')).ok);
  await assertValues(spare);
  assert.equal((await call(spare, '/keys/deleted')).status, 404);
  assert.equal(await put(spare, 'last', 'value'), writes);
});

function call(node: number, path: string, request: RequestInit = {}): Promise<Response> {
  return fetch(`http://127.0.0.1:${port + node}${path}`, request);
}

/** Returns the revision of the write. */
async function put(node: number, key: string, body: string): Promise<number> {
  const response = await call(node, `/keys/${key}`, { method: 'PUT', body });
  const result = (await response.json()) as { revision: number };
  assert.equal(response.status, 200, JSON.stringify(result));
  values.set(key, body);
  writes += 1;
  return result.revision;
}

async function assertValues(node: number): Promise<void> {
  for (const [key, value] of values) {
    const response = await call(node, `/keys/${key}`);
    assert.deepEqual([response.status, await response.text()], [200, value], key);
  }
}

async function status(node: number): Promise<{ leader: number; voters: number[] }> {
  const response = await call(node, '/status');
  const { leader, voters } = (await response.json()) as { leader?: string; voters: string[] };
  const indexOf = (name = ''): number => NODES.findIndex((one) => name === `node${one}`);
  return { leader: indexOf(leader), voters: voters.map(indexOf) };
}

function killNode(node: number): void {
  const pid = Number(new RegExp(`node${node} is process (\\d+)`).exec(main.output())?.[1]);
  assert.ok(pid > 0, main.output());
  kill(pid, 'SIGKILL');
}
