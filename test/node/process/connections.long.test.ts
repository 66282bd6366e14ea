// More connections than a node may open files: clients are refused, and the storage finds the files
// that it needs.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { after, describe, test } from 'node:test';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { until } from '../../harness/until.ts';
import { encodeRequest, PipelinedConnection } from './pipelined-connection.ts';

const PATIENCE_MS = 60_000;
const OPEN_FILES = 256;
const VALUE = 'x'.repeat(1_000_000);
const WRITES = 60;

/** Says nothing. The node may refuse it, at once or later. */
async function openIdle(port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1').on('error', () => {});
  await Promise.race([once(socket, 'connect'), once(socket, 'close')]);
  return socket;
}

describe('connections', () => {
  const idle: Socket[] = [];
  let nodes: PlainNodes | undefined;
  after(async () => {
    for (const socket of idle) socket.destroy();
    await nodes?.close();
  });

  test('idle clients on both ports do not exhaust the file descriptors of the storage', {
    timeout: 120_000,
  }, async () => {
    const launcher = ['sh', '-c', `ulimit -n ${OPEN_FILES} && exec "$0" "$@"`];
    const node = await PlainNodes.prepare({ nodes: 1, start: { launcher } });
    nodes = node;
    await node.start(0);
    await node.untilReady([0], PATIENCE_MS);
    const write = (number: number): string =>
      encodeRequest({ method: 'PUT', path: `/v1/kv/key-${number}`, body: VALUE });
    const writer = await PipelinedConnection.open(node.url(0));
    await writer.send([write(0)]);

    const ports = [new URL(node.url(0)).port, node.peerAddress(0).split(':')[1]].map(Number);
    for (const port of ports) {
      idle.push(...(await Promise.all(Array.from({ length: 400 }, () => openIdle(port)))));
    }
    for (let number = 1; number <= WRITES; number += 1) await writer.send([write(number)]);
    // Who asks whether the node lives is let in, as others have been silent for longer.
    await until({ what: 'a new client', withinMs: PATIENCE_MS }, async () => {
      const client = await PipelinedConnection.open(node.url(0));
      await client.send([encodeRequest({ method: 'GET', path: '/livez' })]);
      client.close();
      return '';
    });
    writer.close();
    assert.ok(node.isRunning(0), node.output(0).slice(-2_000));
    assert.ok(idle.some((socket) => socket.destroyed));
  });
});
