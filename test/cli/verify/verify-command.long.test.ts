// `mkv verify` as a whole against the real APIs of a node whose store is in memory: right, and
// wrong in one way.

import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, before, describe, test } from 'node:test';
import { runProgram } from '../../../src/cli/program.ts';
import { isObject } from '../../../src/lib/kernel/json-reader.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { WORKLOAD_NAMES } from '../../../src/lib/verify/invariants/workload-names.ts';
import { findFreeAddress } from '../../../src/node/core/transport/testing/free-address.ts';
import {
  type MemoryNodeOptions,
  startMemoryNode,
} from '../../../src/node/server/testing/memory-node.ts';
import { MemoryAdmin, type MemoryKv } from '../../../src/node/server/testing/memory-services.ts';
import { until } from '../../harness/until.ts';
import { BUGS, FaultyKv, INVARIANT_BUGS } from './faulty-kv.ts';

/** Enough calls for each bug of `FaultyKv` to occur many times. */
const CALLS = 2_000;
const PATIENCE_MS = 100_000;

let directory = '';
let runs = 0;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'matrixkv-verify-'));
});

after(async () => {
  await rm(directory, { recursive: true });
});

interface Result {
  readonly code: number;
  readonly out: string;
  readonly notes: string;
}

async function verify(...args: readonly string[]): Promise<Result> {
  let out = '';
  const notes: string[] = [];
  runs += 1;
  const code = await runProgram(['verify', ...args], {
    version: '1.2.3',
    environment: {},
    random: new SeededRandom(runs),
    terminal: {
      out: (data) => {
        out += Buffer.from(data).toString();
      },
      note: (line) => notes.push(line),
      flush: async () => undefined,
      neverBlock: () => {},
      input: () => Readable.from([]),
      isInteractive: false,
      strong: (text) => text,
    },
  });
  return { code, out, notes: notes.join('\n') };
}

/** Ends the run with Ctrl-C after a number of calls, so that machine speed does not matter. */
async function verifyCalls(kv: MemoryKv, ...args: readonly string[]): Promise<Result> {
  const result = verify('--duration', '1h', ...args);
  try {
    await untilCalls(kv, CALLS);
  } finally {
    process.emit('SIGINT');
  }
  return await result;
}

async function untilCalls(kv: MemoryKv, count: number): Promise<void> {
  await until({ what: `${count} calls`, withinMs: PATIENCE_MS, pollMs: 5 }, () =>
    kv.calls.length >= count ? '' : `${count - kv.calls.length} calls`,
  );
}

function parse(json: string): Readonly<Record<string, unknown>> {
  const value: unknown = JSON.parse(json);
  assert.ok(isObject(value));
  return value;
}

async function startNode(options: MemoryNodeOptions = {}): Promise<{ url: string; kv: MemoryKv }> {
  const node = await startMemoryNode(options);
  after(() => node.close());
  return { url: `http://127.0.0.1:${node.port}`, kv: node.kv };
}

class OtherCluster extends MemoryAdmin {
  override async cluster() {
    return { ...(await super.cluster()), clusterId: 'c-2' };
  }
}

describe('a correct store', () => {
  test('is found linearizable, and only the keys of the run are removed', async () => {
    const { url, kv } = await startNode();
    const context = { deadline: Number.POSITIVE_INFINITY };
    await kv.put({ key: Buffer.from('mine'), value: Buffer.from('1') }, context);
    const history = join(directory, 'good.jsonl');
    const report = join(directory, 'good.html');
    const args = ['--keys', '4', '--history', history, '--report', report];
    const { code, out, notes } = await verifyCalls(kv, '-e', url, ...args);
    assert.equal(code, 0, notes);
    assert.match(out, /^Linearizable: .*\n\nCalls: +[1-9]\d* completed/);
    assert.match(notes, /keys under mkv-verify\/[0-9a-f]{12}\/ \(seed \d+\)/);
    assert.equal(kv.size, 1);
    for (const call of ['get', 'put', 'delete', 'scan']) assert.ok(kv.calls.includes(call), call);
    assert.match(await readFile(report, 'utf8'), /<h1 class="linearizable">/);

    const again = await verify('--check', history, '-o', 'json');
    assert.equal(again.code, 0, again.notes);
    const { verdict, answered } = parse(again.out);
    assert.equal(verdict, 'linearizable');
    assert.match(out, new RegExp(`^Calls: +${answered} completed`, 'm'));
  });

  test('gets a machine-readable result', async () => {
    const { url } = await startNode();
    const { code, out } = await verify('-e', url, '--duration', '1s', '--seed', '7', '-o', 'json');
    assert.equal(code, 0);
    const json = parse(out);
    assert.equal(json['verdict'], 'linearizable');
    assert.equal(json['seed'], 7);
    assert.equal(json['keysLeft'], 0);
    assert.ok(Number(json['answered']) > 0);
  });

  test('that returns unknown outcomes is verified until the end', async () => {
    const { url, kv } = await startNode();
    const run = verifyCalls(kv, '-e', url, '-o', 'json');
    await untilCalls(kv, 100);
    kv.failure = new Error('Out of order');
    const from = kv.calls.length;
    await until({ what: 'a failed write', withinMs: PATIENCE_MS, pollMs: 5 }, () =>
      kv.calls.includes('put', from) ? '' : 'a put',
    );
    kv.failure = undefined;
    const { code, out } = await run;
    assert.equal(code, 0);
    assert.ok(Number(parse(out)['unknown']) > 0);
  });
});

describe('verify detects', () => {
  for (const bug of BUGS) {
    test(bug, async () => {
      const { url, kv } = await startNode({ before: (sound) => new FaultyKv(sound, bug) });
      const history = join(directory, `${bug}.jsonl`);
      const report = join(directory, `${bug}.html`);
      const files = ['--history', history, '--report', report];
      const { code, out, notes } = await verifyCalls(kv, '-e', url, '--keys', '2', ...files);
      assert.equal(code, 6, `${out}${notes}`);
      assert.match(out, /^NOT LINEARIZABLE\n\n.*key "mkv-verify/);
      assert.match(
        notes,
        /^mkv: Not linearizable: the responses for key .* contradict each other\.$/m,
      );
      assert.equal(kv.size, 0);
      const page = await readFile(report, 'utf8');
      assert.match(page, /class="bar (?:read|write) mark-culprit/);
      assert.ok(!page.includes('<script'));
      const again = await verify('--check', history, '--report', report);
      assert.equal(again.code, 6, again.notes);
    });
  }

  test('the diagram and the history are saved even if they were not requested', async () => {
    const { url, kv } = await startNode({ before: (sound) => new FaultyKv(sound, 'a lost write') });
    const place = await mkdtemp(join(directory, 'place-'));
    const home = process.cwd();
    process.chdir(place);
    try {
      const { code, out } = await verifyCalls(kv, '-e', url, '--keys', '2', '-o', 'json');
      assert.equal(code, 6);
      const { run, explanation } = parse(out);
      assert.match(String(explanation), /key "mkv-verify/);
      assert.deepEqual((await readdir(place)).sort(), [
        `mkv-verify-${run}.html`,
        `mkv-verify-${run}.jsonl`,
      ]);
    } finally {
      process.chdir(home);
    }
  });
});

describe('--workload', () => {
  test('runs the workloads together, and leaves no key', async () => {
    const { url, kv } = await startNode();
    // This store has no consistent reads: see reads-workload.long.test.ts.
    const names = WORKLOAD_NAMES.filter((name) => name !== 'reads');
    const flags = names.flatMap((name) => ['--workload', name]);
    const { code, out, notes } = await verifyCalls(kv, '-e', url, ...flags);
    assert.equal(code, 0, `${out}${notes}`);
    assert.match(out, /^Linearizable: .*\nPassed transfers: .*\nPassed lock: .*\nPassed mirror: /);
    assert.match(out, /^Passed counter: /m);
    assert.equal(kv.size, 0);
  });

  for (const [name, bug] of INVARIANT_BUGS) {
    test(`${name} detects ${bug}, and saves the history`, async () => {
      const { url } = await startNode({ before: (sound) => new FaultyKv(sound, bug) });
      const place = await mkdtemp(join(directory, 'place-'));
      const home = process.cwd();
      process.chdir(place);
      try {
        const flags = ['--workload', name, '--clients', '2', '-o', 'json'];
        const { code, out, notes } = await verify('-e', url, ...flags);
        assert.equal(code, 6, `${out}${notes}`);
        const { run, verdict, keysLeft } = parse(out);
        assert.deepEqual([verdict, keysLeft], ['violation', 0]);
        assert.deepEqual(await readdir(place), [`mkv-verify-${run}-${name}.json`]);
      } finally {
        process.chdir(home);
      }
    });
  }
});

describe('when verification is impossible', () => {
  test('no reachable node: exit code 3', async () => {
    const { code, notes } = await verify('-e', await findFreeAddress(), '--timeout', '1s');
    assert.equal(code, 3);
    assert.match(notes, /No node is reachable at http:\/\/127\.0\.0\.1:\d+ /);
  });

  test('a cluster that rejects everything: exit code 3, because nothing was checked', async () => {
    const { url, kv } = await startNode();
    const failing = setInterval(() => {
      kv.failure = new Error('Out of order');
    }, 0);
    try {
      const { code, notes } = await verify('-e', url, '--duration', '1s', '--timeout', '500ms');
      assert.equal(code, 3);
      assert.match(notes, /Keys may remain under .*: delete them with `mkv verify --clean /);
      assert.match(notes, /no call completed/);
    } finally {
      clearInterval(failing);
    }
  });

  test('nodes of two clusters: exit code 2, and no operation is sent', async () => {
    const one = await startNode();
    const two = await startNode({ admin: new OtherCluster() });
    const { code, notes } = await verify('-e', `${one.url},${two.url}`);
    assert.equal(code, 2);
    assert.match(
      notes,
      /belongs to cluster c-2, but another endpoint belongs to c-1: specify nodes of one cluster/,
    );
    assert.deepEqual(one.kv.calls, []);
  });

  test('an unwritable history: exit code 5, and no operation is sent', async () => {
    const { url, kv } = await startNode();
    const { code, notes } = await verify('-e', url, '--history', join(directory, 'no/where.jsonl'));
    assert.equal(code, 5);
    assert.match(notes, /Cannot write .*where\.jsonl: ENOENT/);
    assert.deepEqual(kv.calls, []);
  });

  test('a file that is missing or is not a history', async () => {
    const missing = await verify('--check', join(directory, 'missing.jsonl'));
    assert.equal(missing.code, 5);
    assert.match(missing.notes, /Cannot read .*missing\.jsonl: ENOENT/);
    const path = join(directory, 'foreign.jsonl');
    await writeFile(path, '{"level":30}\n');
    const foreign = await verify('--check', path);
    assert.equal(foreign.code, 2);
    assert.match(foreign.notes, /Cannot read the history: line 1 is invalid/);
  });

  test('invalid usage: exit code 2', async () => {
    for (const args of [
      ['--duration', '0s'],
      ['--duration', '10'],
      ['--clients', '0'],
      ['--keys', '1001'],
      ['--check', 'a', '--seed', '1'],
      ['--check', 'a', '--duration', '10s'],
      ['--clean', '0123456789ab', '--report', 'b'],
      ['--check', 'a', '--history', 'b'],
      ['--clean', 'all'],
      ['--workload', 'bank'],
      ['--workload', 'lock', '--history', 'b'],
      ['--workload', 'lock', '--check', 'a'],
    ]) {
      assert.equal((await verify(...args)).code, 2, args.join(' '));
    }
  });
});

test('--clean removes what a run has left, and nothing else', async () => {
  const { url, kv } = await startNode();
  const context = { deadline: Number.POSITIVE_INFINITY };
  for (const key of ['mkv-verify/0123456789ab/1/k0', 'mkv-verify/0123456789ac/1/k0', 'mine']) {
    await kv.put({ key: Buffer.from(key), value: Buffer.from('1') }, context);
  }
  const { code, out } = await verify('-e', url, '--clean', '0123456789ab');
  assert.equal(code, 0);
  assert.equal(out, 'OK, no keys remain from run 0123456789ab\n');
  assert.equal(kv.size, 2);
});
