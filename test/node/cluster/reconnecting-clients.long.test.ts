// The clients of a lost node all connect to another one at once, and resume their watches.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:http2';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { uint32s } from '../../../src/lib/grpc-server/http2/frame-writer.ts';
import { ERROR, FRAME } from '../../../src/lib/grpc-server/http2/protocol.ts';
import { startGrpcListener } from '../../../src/lib/grpc-server/testing/grpc-listener.ts';
import { frame, openFrame, RawClient } from '../../../src/lib/grpc-server/testing/raw-client.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { Watch } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { addEtcdMethods } from '../../../src/node/features/etcd/server/grpc-services.ts';
import { CallOpener } from '../../../src/node/features/etcd/server/open-call.ts';
import { WatchStream } from '../../../src/node/features/etcd/watch/watch-stream.ts';
import { Admission } from '../../../src/node/server/admission.ts';
import { DEFAULT_SERVER_LIMITS as limits } from '../../../src/node/server/limits.ts';
import { ManualClock, startTestServer } from '../../../src/node/server/testing/memory-services.ts';
import { openAccess } from '../../../src/node/server/testing/open-access.ts';
import { eventually } from '../../harness/until.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const CLIENTS = 700;
const backlogMax = Number(await readFile('/proc/sys/net/core/somaxconn', 'utf8').catch(() => 0));

test('a busy node drops none of 700 new connections', { skip: backlogMax < CLIENTS }, async () => {
  const server = await startTestServer();
  const connectAll = `let left = ${CLIENTS};
    for (let count = left; count > 0; count -= 1)
      net.connect(${new URL(server.url).port}, '127.0.0.1', () => --left || process.exit());`;
  // This blocks the server's event loop, so only the kernel can complete the connections.
  execFileSync(process.execPath, ['--eval', connectAll], { timeout: 60_000 });
});

test('a burst of watches starts over several iterations of the event loop', async (t) => {
  const { cluster, create } = await startKeyspaces();
  await create('default');
  const { node, clock } = cluster.member('n4');
  const ports = { clock, observer: NOOP_OBSERVER, ...node.etcd, access: openAccess() };
  const admission = new Admission(limits, ports);
  const listener = await startGrpcListener();
  addEtcdMethods(
    listener.server,
    { ...ports, opener: new CallOpener(ports) },
    { ...node.server, ...ports, admission, limits },
  );
  const session = connect(`http://127.0.0.1:${listener.port}`);
  t.after(() => Promise.all([session.destroy(), listener.close()]));
  const run = t.mock.method(WatchStream.prototype, 'run');
  const { request } = Watch.methods.watch;
  const message = request.encode({ requestUnion: { case: 'createRequest', value: ALL } });
  let created = 0;
  const streams = Array.from({ length: 300 }, () =>
    session
      .request({
        ':method': 'POST',
        ':path': `/${Watch.typeName}/Watch`,
        'content-type': 'application/grpc',
      })
      .on('error', () => {})
      .once('data', () => {
        created += 1;
      })
      .end(Uint8Array.of(0, 0, 0, 0, message.length, ...message)),
  );
  // The node's event loop stands still until the cluster runs.
  await eventually('all streams have arrived', () => admission.watchers === 300);
  assert.equal(run.mock.callCount(), 128);

  streams.at(-1)?.destroy(new Error('The client gives up'));
  await eventually('the others are created', async () => {
    await cluster.run(5);
    return created >= 299 && admission.watchers === 299;
  });
});

test('cancelled watches leave the queue of those that wait to start', async (t) => {
  const { cluster } = await startKeyspaces();
  const { node } = cluster.member('n4');
  const clock = new ManualClock();
  const held = clock.holdSoon();
  const ports = { clock, observer: NOOP_OBSERVER, ...node.etcd, access: openAccess() };
  const admission = new Admission(limits, ports);
  const listener = await startGrpcListener();
  addEtcdMethods(
    listener.server,
    { ...ports, opener: new CallOpener(ports) },
    { ...node.server, ...ports, admission, limits },
  );
  const client = new RawClient(listener.port);
  t.after(() => Promise.all([client.socket.destroy(), listener.close()]));
  const run = t.mock.method(WatchStream.prototype, 'run');
  const open = (id: number) => openFrame(id, `/${Watch.typeName}/Watch`);
  for (let id = 1; id < 4000; id += 2)
    client.send(open(id), frame(FRAME.rstStream, id, uint32s(ERROR.cancel)));
  client.send(open(4001));
  await client.settle();
  const before = run.mock.callCount();
  for (const nextIteration of held.splice(0)) nextIteration();
  await setImmediate();
  assert.equal(run.mock.callCount(), before + 1);
});
