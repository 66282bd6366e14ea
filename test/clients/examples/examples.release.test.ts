// Runs the programs of `examples` against one real cluster. The last test kills a node.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { connect } from '../../../src/client/connect.ts';
import { leaderNameOf } from '../../harness/cluster-views.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { call } from '../../harness/http-calls.ts';
import { LocalCluster } from '../../harness/local-cluster.ts';
import { untilOutput } from '../../harness/mkv-node.ts';
import { type Started, startCommand, startProgram } from '../../harness/started-processes.ts';
import { until } from '../../harness/until.ts';
import { PYTHON, skipWithout } from '../library/python.ts';

const EXAMPLES = join(import.meta.dirname, '../../../examples');
const PRELOAD = `--import=${new URL('client-from-source.ts', import.meta.url)}`;
const WITHIN_MS = 60_000;
const NEEDS_PYTHON = { skip: await skipWithout('etcd3gw') };

const cluster = await LocalCluster.prepare(3);
await cluster.start();
const kv = await connect({ endpoints: cluster.urls(), timeoutMs: WITHIN_MS });
after(async () => {
  await kv.close();
  await cluster.close();
});

test('the job queue completes each job once while its workers are killed', async (t) => {
  const completions = await recordCompletions(t);
  const main = startExample(t, { path: 'job-queue/main.ts' });
  assert.equal((await main.ended).code, 0, main.output());
  assert.equal(main.output().match(/^Killed worker \d+$/gm)?.length, 3);
  const ids = Array.from({ length: 20 }, (_, index) => `${index + 1}`.padStart(2, '0'));
  assert.deepEqual((await completions()).map(({ id }) => id).sort(), ids.sort());
  assert.equal(await kv.count({ prefix: 'jobs/open/' }), 0);
});

test('a job outlives a killed worker, and a stalled one cannot complete it again', async (t) => {
  const completions = await recordCompletions(t);
  const startWorker = () => startExample(t, { path: 'job-queue/worker.ts' });
  await kv.put('jobs/open/slow', JSON.stringify({ durationMs: 3_000 }));
  const killed = startWorker();
  await untilOutput(killed, /starts job slow/);
  killed.signal('SIGKILL');
  const stalled = startWorker();
  await untilOutput(stalled, /starts job slow/);
  stalled.signal('SIGSTOP');
  const healthy = startWorker();
  await until({ what: 'the job is done', withinMs: WITHIN_MS }, async () =>
    (await kv.get('jobs/done/slow')) === undefined ? 'its result' : '',
  );
  stalled.signal('SIGCONT');
  await untilOutput(stalled, /discards its result of job slow/);
  assert.deepEqual(await completions(), [{ id: 'slow', result: `worker ${healthy.pid}` }]);
});

test(
  'the Python instances notice a start, a crash, a stall and a stop',
  NEEDS_PYTHON,
  async (t) => {
    // Nothing listens on the first endpoint, so each instance has to try the next.
    const urls = [`http://127.0.0.1:${await findFreePorts(1)}`, ...cluster.urls()];
    const environment = { ETCD_ENDPOINTS: urls.join().replaceAll('http://', ''), no_proxy: '*' };
    const start = (address: string): Started => {
      const command = [PYTHON, join(EXAMPLES, 'service-discovery/instance.py'), address];
      return ownedBy(t, startCommand(command, { environment }));
    };
    const [observer, crashed, stalled] = [start('a:25'), start('b:25'), start('c:25')];
    const untilListed = (list: string) =>
      untilOutput(observer, new RegExp(`Instances: ${list}\n$`));
    await untilListed('a:25 b:25 c:25');
    crashed.signal('SIGKILL');
    stalled.signal('SIGSTOP');
    await untilListed('a:25');
    stalled.signal('SIGCONT');
    await untilListed('a:25 c:25');

    stalled.signal('SIGINT');
    assert.equal((await stalled.ended).code, 0, stalled.output());
    const body = JSON.stringify({ key: btoa('services/mail/c:25') });
    const range = await call(`${cluster.url(0)}/v3/kv/range`, { method: 'POST', body });
    assert.deepEqual([range.status, JSON.parse(range.body).kvs], [200, undefined]);
    await untilListed('a:25');
  },
);

test('two instances of the web application', async (t) => {
  const [one, other] = await Promise.all([startServer(t), startServer(t)]);
  const statusOf = async (url: string, cookie = '') => (await send(url, { cookie })).status;
  const counter = 'web/requests/127.0.0.1';

  await t.test('share sessions, which a request extends and a logout ends', async () => {
    const cookie = await logIn(one, '<b>ada</b>');
    const key = `web/sessions/${cookie.replace('session=', '')}`;
    await kv.touch(key, { ttlMs: 10 * 60_000 });
    assert.deepEqual(await send(other, { cookie: `theme=dark; ${cookie}` }), {
      status: 200,
      text: 'Hello, <b>ada</b>\n',
      type: 'text/plain; charset=utf-8',
      cookie: undefined,
    });
    assert.ok(Number((await kv.get(key))?.ttlMs) > 10 * 60_000);
    await send(`${other}/logout`, { method: 'POST', cookie });
    for (const invalid of [cookie, '', `session=${'a'.repeat(5_000)}`]) {
      assert.equal(await statusOf(one, invalid), 401);
    }
    assert.equal((await send(`${one}/login`, { method: 'POST' })).status, 400);
  });

  await t.test('share one rate limit, whose window ends', async () => {
    assert.ok(Number((await kv.get(counter))?.ttlMs) > 0);
    // Without a TTL, the window cannot end during the test.
    await kv.put(counter, '0');
    const urls = Array.from({ length: 110 }, (_, index) => (index % 2 === 0 ? one : other));
    const statuses = await Promise.all(urls.map((url) => statusOf(url)));
    assert.deepEqual(statuses.sort(), [...Array(100).fill(401), ...Array(10).fill(429)]);
    await kv.delete(counter);
    assert.equal(await statusOf(one), 401);
  });

  await t.test('keep their users logged in while the leader is killed', async () => {
    const cookie = await logIn(one, 'grace');
    const leader = await leaderNameOf(cluster.url(0), counter);
    await kv.put(counter, '0');
    const visit = async (url: string): Promise<void> => {
      for (let round = 0; round < 20; round += 1) {
        if (round === 5 && url === one) await cluster.kill(leader);
        assert.equal((await send(url, { cookie })).text, 'Hello, grace\n');
      }
    };
    await Promise.all([visit(one), visit(other)]);
    assert.equal((await kv.get(counter))?.text, '40');
  });
});

function ownedBy(t: TestContext, program: Started): Started {
  t.after(async () => {
    program.signal('SIGKILL');
    await program.ended;
  });
  return program;
}

function startExample(t: TestContext, { path, port }: { path: string; port?: number }): Started {
  const environment = { MKV_ENDPOINT: cluster.urls().join(), PORT: port?.toString() };
  return ownedBy(t, startProgram([PRELOAD, join(EXAMPLES, path)], { environment }));
}

/** The returned function lists every write of a result so far. */
async function recordCompletions(t: TestContext) {
  const prefix = 'jobs/done/';
  const watch = kv.watch({ prefix });
  t.after(() => watch.close());
  await watch.ready;
  return async () => {
    // Events are in order for each key, so this delete follows all writes of its result.
    let keysLeft = await kv.deleteRange({ prefix });
    const completions: { id: string; result: string }[] = [];
    for await (const { type, name, text } of watch) {
      if (type === 'put') completions.push({ id: name.slice(prefix.length), result: text });
      else keysLeft -= 1;
      if (keysLeft === 0) break;
    }
    return completions;
  };
}

async function startServer(t: TestContext): Promise<string> {
  const port = await findFreePorts(1);
  await untilOutput(startExample(t, { path: 'web-sessions/server.ts', port }), /Listening/);
  return `http://127.0.0.1:${port}`;
}

async function send(url: string, { method = 'GET', cookie = '' }) {
  const response = await fetch(url, { method, headers: { cookie } });
  return {
    status: response.status,
    text: await response.text(),
    type: response.headers.get('Content-Type'),
    cookie: response.headers.get('Set-Cookie')?.split(';')[0],
  };
}

async function logIn(url: string, user: string): Promise<string> {
  const { cookie } = await send(`${url}/login?${new URLSearchParams({ user })}`, {
    method: 'POST',
  });
  assert.ok(cookie !== undefined);
  return cookie;
}
