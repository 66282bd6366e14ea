// The supervisor with real processes: a small program stands for the node, it listens, answers and
// ends as the node's contract says.

import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, test } from 'node:test';
import { findFreePorts } from '../../../test/harness/free-ports.ts';
import { isObject } from '../../lib/kernel/json-reader.ts';
import { CliError } from '../exit-codes.ts';
import type { Terminal } from '../output/terminal.ts';
import { planCluster, readCluster, writeCluster } from './cluster-file.ts';
import { askControl } from './control-channel.ts';
import { runLocal } from './local-run.ts';
import { isAlive, readRunState } from './run-file.ts';
import { stopCluster } from './shutdown.ts';

const NODE_PROGRAM = `
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
const flag = (name) => process.argv[process.argv.indexOf('--' + name) + 1];
if (flag('shard-capacity') === '666') {
  console.error('The data directory belongs to the cluster other');
  process.exit(1);
}
if (existsSync(flag('data-dir') + '/drained')) {
  console.error('Store 4 was drained');
  process.exit(3);
}
if (existsSync(flag('data-dir') + '/left-behind')) {
  console.error('Cluster a was recovered as b without this node');
  process.exit(4);
}
if (existsSync(flag('data-dir') + '/wiped')) {
  console.error('Prophet member took part before with another data directory');
  process.exit(6);
}
const [host, port] = flag('http').split(':');
const end = () => setTimeout(() => process.exit(0), 100);
process.on('SIGTERM', end);
process.stdin.on('end', end).resume();
createServer((request, response) => {
  if (existsSync(new URL('unready', import.meta.url))) response.statusCode = 503;
  response.end(request.url === '/v1/cluster' ? '{"bootstrapped":true}' : 'readyz ok');
}).listen(Number(port), host);
`;

let directory = '';
let program = '';
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'matrixkv-test-'));
  program = join(directory, 'node.mjs');
  await writeFile(program, NODE_PROGRAM);
});
afterEach(async () => {
  await rm(directory, { recursive: true, force: true });
});

interface Running {
  readonly path: string;
  readonly notes: string[];
  /** Resolves when the banner is out. */
  readonly ready: Promise<string>;
  readonly ended: Promise<void>;
  readonly interrupt: () => void;
}

interface RunOptions {
  readonly nodes?: number;
  readonly capacity?: number;
  readonly port?: number;
  /** Deletes all data first, and names no other option. */
  readonly isReset?: boolean;
}

async function run(options: RunOptions = {}): Promise<Running> {
  const path = join(directory, 'local');
  const notes: string[] = [];
  const stop = new AbortController();
  const banner = Promise.withResolvers<string>();
  const terminal: Terminal = {
    out: (data) => banner.resolve(String(data)),
    note: (line) => notes.push(line),
    flush: async () => undefined,
    neverBlock: () => {},
    input: () => Readable.from([]),
    isInteractive: false,
    strong: (text) => text,
  };
  const { isReset = false, nodes = 2, port, capacity: shardCapacityBytes } = options;
  const named = isReset
    ? {}
    : { nodes, port: port ?? (await findFreePorts(3)), shardCapacityBytes };
  const ended = runLocal(
    { directory: path, isReset, ...named },
    {
      terminal,
      interrupts: { stop: stop.signal, force: new AbortController().signal },
      program,
    },
  );
  ended.catch(banner.reject);
  banner.promise.catch(() => {}); // A test that expects the failure waits for `ended`.
  return { path, notes, ready: banner.promise, ended, interrupt: () => stop.abort() };
}

/** Of both nodes, from run.json: it may be written a moment after the banner. */
async function pidsOf(path: string): Promise<readonly [number, number]> {
  for (;;) {
    const { node0, node1 } = (await readRunState(path))?.nodes ?? {};
    if (node0 !== undefined && node1 !== undefined) return [node0, node1];
  }
}

test('runLocal() starts all nodes, prints their addresses, and stops them cleanly', async () => {
  const { path, notes, ready, ended, interrupt } = await run();
  const banner = await ready;
  const cluster = await readCluster(path);
  const pids = await pidsOf(path);
  interrupt();
  await ended;
  for (const { name, httpPort } of cluster?.nodes ?? []) {
    assert.match(banner, new RegExp(`${name} +http://127.0.0.1:${httpPort} +prophet,data +\\d+`));
  }
  assert.match(banner, /npx mkv -e \S+ set greeting hello/);
  assert.deepEqual(pids.filter(isAlive), []);
  assert.equal(await readRunState(path), undefined);
  assert.match(notes.at(-1) ?? '', /^Stopped\. The data stays in /);
});

test('nodes are stopped, started, restarted and listed through the control channel', async () => {
  const { path, notes, ready, ended, interrupt } = await run();
  await ready;
  try {
    const ask = async (command: string, ...nodes: readonly string[]): Promise<string> => {
      const response = await askControl(path, { command, nodes, force: nodes.includes('node0') });
      return String(response?.['message'] ?? JSON.stringify(response));
    };
    assert.match(await ask('stop', 'node1'), /^node1 \(pid \d+\) is stopped$/);
    assert.match(await ask('stop', 'node1'), /^node1 was not running$/);
    const listed = (await askControl(path, { command: 'status' }))?.['nodes'];
    assert.ok(Array.isArray(listed));
    assert.deepEqual(
      listed.map((node: unknown) => (isObject(node) ? node['state'] : '')),
      ['ready', 'stopped'],
    );
    assert.match(await ask('start', 'node1'), /^node1 \(pid \d+\) is ready after /);
    assert.match(await ask('start', 'node1'), /^node1 \(pid \d+\) is already running$/);
    assert.match(await ask('restart', 'node0'), /^node0 \(pid \d+\) is ready after /);
    await assert.rejects(
      ask('start', 'node1', 'node7'),
      /There is no node node7 here: use one of node0/,
    );
  } finally {
    interrupt();
    await ended;
  }
  assert.ok(notes.some((note) => /^node1 is stopped\. Start it again: npx mkv local/.test(note)));
});

test('a control command applies to several nodes, or to all if it names none', async () => {
  const { path, ready, ended } = await run();
  await ready;
  const ask = async (command: string, ...nodes: readonly string[]): Promise<string[]> => {
    const response = await askControl(path, { command, nodes });
    return String(response?.['message']).split('\n');
  };
  const both = (how: string): RegExp => new RegExp(`^node0 ${how}.*\nnode1 ${how}.*$`);
  try {
    assert.deepEqual(await ask('start'), ['All nodes are already running']);
    const stopped = await ask('stop', 'node0', 'node1', 'node0');
    assert.match(stopped.join('\n'), both('\\(pid \\d+\\) is stopped'));
    assert.match((await ask('start')).join('\n'), both('\\(pid \\d+\\) is ready'));
    assert.match((await ask('restart')).join('\n'), both('\\(pid \\d+\\) is ready'));
    assert.deepEqual(await ask('start'), ['All nodes are already running']);
    await ask('stop', 'node1');
    const [first, second] = await ask('start', 'node0', 'node1');
    assert.match(first ?? '', /^node0 .* is already running$/);
    assert.match(second ?? '', /^node1 .* is ready/);
  } finally {
    await askControl(path, { command: 'shutdown', force: true });
    await ended;
  }
});

test('a node without a Prophet majority runs, and reports which members it waits for', async () => {
  const { path, ready, ended, interrupt } = await run();
  await ready;
  try {
    await askControl(path, { command: 'stop', nodes: ['node0', 'node1'] });
    await writeFile(join(directory, 'unready'), '');
    const alone = await askControl(path, { command: 'start', nodes: ['node1'] });
    assert.match(
      String(alone?.['message']),
      /^node1 \(pid \d+\) is running and waiting for a majority of node0, node1, because node0 is stopped\. Start all: npx mkv local start --dir /,
    );
    assert.match(JSON.stringify(alone?.['nodes']), /"name":"node1","pid":\d+,"state":"not ready"/);
    await rm(join(directory, 'unready'));
    const rest = await askControl(path, { command: 'start', nodes: [] });
    assert.match(String(rest?.['message']), /^node0 \(pid \d+\) is ready after .*$/);
  } finally {
    interrupt();
    await ended;
  }
});

test('stop returns once all nodes have exited and the directory is unlocked', async () => {
  const first = await run();
  await first.ready;
  const pids = await pidsOf(first.path);
  const response = await stopCluster(first.path, { force: false });
  assert.match(String(response?.['message']), /^The local cluster is stopped\./);
  assert.deepEqual(pids.filter(isAlive), []);
  assert.ok(!(await readdir(first.path)).includes('supervisor.lock'));
  const second = await run();
  await second.ready;
  await stopCluster(second.path, { force: true });
  await Promise.all([first.ended, second.ended]);
  assert.equal(await stopCluster(first.path, { force: false }), undefined);
});

test('a reset deletes the data and keeps the options', async () => {
  const first = await run({ capacity: 2048 });
  await first.ready;
  const before = await readCluster(first.path);
  first.interrupt();
  await first.ended;
  await mkdir(join(first.path, 'node1'));
  const second = await run({ isReset: true });
  await second.ready;
  const after = await readCluster(first.path);
  second.interrupt();
  await second.ended;
  assert.ok(before !== undefined && after !== undefined);
  assert.notEqual(after.clusterId, before.clusterId);
  assert.deepEqual({ ...after, clusterId: '' }, { ...before, clusterId: '' });
  assert.ok(!(await readdir(first.path)).includes('node1'));
});

test('a reset that cannot start a new cluster keeps the old one', async () => {
  const first = await run();
  await first.ready;
  first.interrupt();
  await first.ended;
  await mkdir(join(first.path, 'node1'));
  const stranger = createServer();
  const port = (await readCluster(first.path))?.nodes[0]?.httpPort;
  await new Promise<void>((resolve) => stranger.listen({ host: '127.0.0.1', port }, resolve));
  try {
    await assert.rejects((await run({ isReset: true })).ended, /in use by another program/);
  } finally {
    await new Promise((resolve) => stranger.close(resolve));
  }
  assert.ok((await readdir(first.path)).includes('node1'));
});

test('a killed node is reported, and the others keep running', async () => {
  const { path, notes, ready, ended } = await run();
  await ready;
  const [, pid] = await pidsOf(path);
  process.kill(pid, 'SIGKILL');
  // The supervisor has seen the exit when the node can be started again.
  let response = '';
  while (!response.includes('is ready')) {
    response = String(
      (await askControl(path, { command: 'start', nodes: ['node1'] }))?.['message'],
    );
  }
  await askControl(path, { command: 'shutdown' });
  await ended;
  assert.ok(
    notes.some((note) => note.startsWith('node1 was terminated by SIGKILL. Start it again: ')),
  );
});

test('a node that fails to start aborts the start with its own error message', async () => {
  const { path, ended } = await run({ capacity: 666 });
  await assert.rejects(ended, (error: unknown) => {
    assert.ok(error instanceof CliError);
    assert.equal(error.exitCode, 5);
    assert.match(error.message, /could not start: The data directory belongs to the cluster other/);
    return true;
  });
  assert.equal(await readRunState(path), undefined);
});

/** node0 with both roles, and node1 with data alone, which has no part in the cluster any more. */
async function shutOutNode1(how: 'drained' | 'left-behind'): Promise<string> {
  const path = join(directory, 'local');
  await mkdir(join(path, 'node1'), { recursive: true });
  await writeFile(join(path, 'node1', how), '');
  await writeCluster(path, planCluster({ nodes: 2 }, planCluster({ nodes: 1 }, undefined)));
  return path;
}

test('a drained node does not block the start, and the output explains how to add it again', async () => {
  const path = await shutOutNode1('drained');
  const { notes, ready, ended, interrupt } = await run();
  try {
    assert.match(await ready, /node1 .* data +drained\n/);
    const line = notes.find((note) => note.startsWith('node1 was drained and permanently removed'));
    assert.match(
      line ?? '',
      /as a new, empty store with `npx mkv local start node1 --fresh --dir \S+`$/,
    );
    const listed = JSON.stringify(await askControl(path, { command: 'status' }));
    assert.match(listed, /"name":"node1","state":"drained"/);
    const all = await askControl(path, { command: 'start' });
    assert.equal(all?.['message'], 'All nodes are already running');
    const named = askControl(path, { command: 'start', nodes: ['node1'] });
    await assert.rejects(named, /^CliError: node1 was drained and permanently removed/);
  } finally {
    interrupt();
    await ended;
  }
  assert.ok(notes.every((note) => !note.includes('Start it again')));
});

test('a wiped member of Prophet does not keep a majority from starting', async () => {
  const path = join(directory, 'local');
  await mkdir(join(path, 'node1'), { recursive: true });
  await writeFile(join(path, 'node1', 'wiped'), '');
  await writeCluster(path, planCluster({ nodes: 2 }, undefined));
  await assert.rejects((await run()).ended, /node1 could not start: Prophet member took part/);
  await writeCluster(path, planCluster({ nodes: 3 }, undefined));
  const { notes, ready, ended, interrupt } = await run({ nodes: 3 });
  try {
    await ready;
    const remedy = /run `npx mkv -e \S+ prophet replace node1`\. Then: npx mkv local start node1/;
    assert.match(notes.join('\n'), remedy);
  } finally {
    interrupt();
    await ended;
  }
});

test('start --fresh wipes a drained node, and no other', async () => {
  const path = await shutOutNode1('drained');
  const { ready, ended, interrupt } = await run();
  await ready;
  const fresh = async (...nodes: readonly string[]): Promise<string> =>
    String((await askControl(path, { command: 'start', nodes, fresh: true }))?.['message']);
  try {
    await assert.rejects(fresh(), /requires exactly one node name/);
    await assert.rejects(fresh('node0', 'node1'), /requires exactly one node name/);
    await assert.rejects(fresh('node0'), /node0 has the role prophet, and --fresh is only for/);
    assert.match(await fresh('node1'), /^node1 \(pid \d+\) is ready/);
    assert.deepEqual(
      (await readdir(path)).filter((name) => name.startsWith('node1')),
      ['node1.log'],
    );
    await mkdir(join(path, 'node1'));
    await assert.rejects(fresh('node1'), /node1 is running: /);
    await askControl(path, { command: 'stop', nodes: ['node1'] });
    await assert.rejects(fresh('node1'), /node1 is not known to be drained, so its data is kept/);
    assert.ok((await readdir(path)).includes('node1'));
  } finally {
    interrupt();
    await ended;
  }
});

test('a node that a recovery left behind is not treated as drained, and keeps its data', async () => {
  const path = await shutOutNode1('left-behind');
  const { notes, ready, ended, interrupt } = await run();
  const start = (fresh: boolean): Promise<unknown> =>
    askControl(path, { command: 'start', nodes: ['node1'], fresh });
  const why = /node1 was left behind.*is kept.*docs\/operate\/recovery\.md/;
  try {
    assert.match(await ready, /node1 .* data +left behind\n/);
    assert.ok(notes.some((note) => why.test(note)));
    assert.ok(notes.every((note) => !note.includes('--fresh')));
    await assert.rejects(start(true), why);
    await assert.rejects(start(false), why);
    assert.deepEqual(await readdir(join(path, 'node1')), ['left-behind']);
    // As `recover apply` does it, while the others run.
    await rm(join(path, 'node1', 'left-behind'));
    assert.match(JSON.stringify(await start(false)), /node1 \(pid \d+\) is ready/);
  } finally {
    interrupt();
    await ended;
  }
});

test('a second start in the same directory is rejected, and the first keeps running', async () => {
  const first = await run();
  await first.ready;
  const second = await run();
  await assert.rejects(second.ended, /A local cluster is already running in /);
  const response = await askControl(first.path, { command: 'status' });
  assert.ok(response !== undefined);
  first.interrupt();
  await first.ended;
});

test('one of two concurrent starts runs, and the other is rejected', async () => {
  const both = await Promise.all([run(), run()]);
  const [first, second] = await Promise.allSettled(both.map(({ ready }) => ready));
  const states = [first?.status, second?.status].sort();
  assert.deepEqual(states, ['fulfilled', 'rejected']);
  const winner = both[first?.status === 'fulfilled' ? 0 : 1];
  const loser = both[first?.status === 'fulfilled' ? 1 : 0];
  await assert.rejects(loser?.ended ?? Promise.resolve(), /A local cluster is already running in /);
  const response = await askControl(join(directory, 'local'), { command: 'status' });
  assert.equal(response?.['supervisorPid'], process.pid);
  winner?.interrupt();
  await winner?.ended;
  assert.ok(!(await readdir(join(directory, 'local'))).includes('supervisor.lock'));
});

test('an edit of the role prophet is rejected before any node starts', async () => {
  const path = join(directory, 'local');
  await mkdir(path);
  await writeCluster(path, planCluster({ nodes: 2 }, undefined));
  const file = join(path, 'cluster.json');
  const edited = (await readFile(file, 'utf8')).replace('"prophet,data"', '"data"');
  await writeFile(file, edited);
  const running = await run();
  running.interrupt();
  await assert.rejects(running.ended, /set "roles" of node0 to "prophet,data"/);
  assert.deepEqual(await readdir(path), ['cluster.json']);
  assert.equal(await readFile(file, 'utf8'), edited);
});
