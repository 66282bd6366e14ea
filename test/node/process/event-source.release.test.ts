// Node's own EventSource against real nodes. It needs a flag, so it runs in a worker thread.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { connect } from '../../../src/client/connect.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { until } from '../../harness/until.ts';

const PATIENCE_MS = 90_000;
const LISTENER = `
  const { parentPort, workerData } = require('node:worker_threads');
  // The timer for a reconnect does not keep the thread alive.
  parentPort.on('message', () => {});
  const source = new EventSource(workerData);
  source.onmessage = source.onerror = ({ data }) =>
    parentPort.postMessage(data ?? (source.readyState === EventSource.CLOSED ? 'closed' : 'lost'));
`;

/** Returns a function that waits for a further message, and rejects if the source closes first. */
function listen(t: TestContext, url: string): (wanted: RegExp) => Promise<void> {
  const execArgv = ['--experimental-eventsource', '--no-warnings'];
  const worker = new Worker(LISTENER, { eval: true, execArgv, workerData: url });
  t.after(() => worker.terminate());
  const messages: string[] = [];
  worker.on('message', (message: string) => messages.push(message));
  return async (wanted) => {
    const find = () => messages.findIndex((one) => wanted.test(one) || one === 'closed');
    await until({ what: `the message ${wanted}`, withinMs: PATIENCE_MS }, () =>
      find() < 0 ? messages.join() || 'no message' : '',
    );
    assert.match(String(messages.splice(0, find() + 1).at(-1)), wanted);
  };
}

test('an EventSource survives writes to another key, a restart and a lost quorum', async (t) => {
  const nodes = await PlainNodes.prepare({ nodes: 3 });
  t.after(() => nodes.close());
  await Promise.all([0, 1, 2].map((index) => nodes.start(index)));
  await nodes.untilReady([0, 1, 2], PATIENCE_MS);
  await using kv = await connect({ endpoints: nodes.urls(), timeoutMs: PATIENCE_MS });
  await until({ what: 'the cluster version', withinMs: PATIENCE_MS }, () =>
    kv.put('probe', '', { ttlMs: 1 }).then(() => '', String),
  );
  const url = `${nodes.url(0)}/v1/watch?key=quiet&timeout=1000`;
  const expect = listen(t, url);
  await expect(/"token"/);

  const value = new Uint8Array(2 ** 20);
  for (let written = 0; written < 70; written += 1) await kv.put('busy', value);
  await nodes.stop(0);
  await expect(/shutting down/);
  await kv.put('quiet', 'missed');
  await Promise.all([nodes.kill(1), nodes.kill(2)]);
  await nodes.start(0);
  await expect(/"code":"(TIMEOUT|UNAVAILABLE)"/);
  await nodes.start(1);
  await expect(/"value":"missed"/);

  await listen(t, `${url}&token=malformed`)(/^closed$/);
});
