// A real gRPC server in front of node n4 of a cluster in simulated time, and a raw client for it.

import { connect } from 'node:http2';
import type { TestContext } from 'node:test';
import { startGrpcListener } from '../../../src/lib/grpc-server/testing/grpc-listener.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { withPrefix } from '../../../src/lib/wire/grpc/call-messages.ts';
import type { MessageCodec } from '../../../src/lib/wire/protobuf/message-codec.ts';
import { addEtcdMethods } from '../../../src/node/features/etcd/server/grpc-services.ts';
import { CallOpener } from '../../../src/node/features/etcd/server/open-call.ts';
import { Admission } from '../../../src/node/server/admission.ts';
import { DEFAULT_SERVER_LIMITS, type ServerLimits } from '../../../src/node/server/limits.ts';
import { ManualClock } from '../../../src/node/server/testing/memory-services.ts';
import { openAccess } from '../../../src/node/server/testing/open-access.ts';
import { until } from '../../harness/until.ts';
import type { startKeyspaces } from './keyspace-cluster.ts';

interface Rpc<Init, Response> {
  readonly name: string;
  readonly request: MessageCodec<Init, unknown>;
  readonly response: MessageCodec<never, Response>;
}

export async function startEtcdListener(
  t: TestContext,
  { cluster }: Awaited<ReturnType<typeof startKeyspaces>>,
  changed: Partial<ServerLimits> = {},
) {
  const { node, clock } = cluster.member('n4');
  const limits = { ...DEFAULT_SERVER_LIMITS, ...changed };
  const ports = { clock, observer: NOOP_OBSERVER, ...node.etcd, access: openAccess() };
  // The budget's clock stands still, so it closes no connection however slow the sockets are.
  const admission = new Admission(limits, { ...ports, clock: new ManualClock() });
  const listener = await startGrpcListener();
  addEtcdMethods(
    listener.server,
    { ...ports, opener: new CallOpener(ports) },
    { ...node.server, ...ports, admission, limits },
  );
  t.after(() => listener.close());

  const eventually = (what: string, isTrue: () => boolean, stepMs = 2): Promise<number> =>
    until({ what, withinMs: 60_000, pollMs: 1 }, async () => {
      await cluster.run(stepMs);
      return isTrue() ? '' : what;
    });

  /** Starts a call on a connection of its own. The client reads nothing until `resume`. */
  function open<Init, Response>(rpc: Rpc<Init, Response>, init: NoInfer<Init>, headers = {}) {
    const service = node.etcd.methods.find((one) => (one.method as unknown) === rpc)?.service;
    const session = connect(`http://127.0.0.1:${listener.port}`).on('error', () => {});
    t.after(() => session.destroy());
    const stream = session.request({
      ':method': 'POST',
      ':path': `/${service}/${rpc.name}`,
      'content-type': 'application/grpc',
      'matrixkv-keyspace': 'k',
      ...headers,
    });
    const responses: Response[] = [];
    let unread = Buffer.alloc(0);
    const receive = (chunk: Buffer): void => {
      unread = Buffer.concat([unread, chunk]);
      while (unread.length >= 5 && unread.length >= 5 + unread.readUInt32BE(1)) {
        const end = 5 + unread.readUInt32BE(1);
        responses.push(rpc.response.decode(unread.subarray(5, end)));
        unread = unread.subarray(end);
      }
    };
    const call = {
      responses,
      hasBegun: false,
      status: undefined as { code: number; text: string } | undefined,
      resume: () => {
        stream.on('data', receive);
        return call;
      },
    };
    const note = (fields: Record<string, unknown>): void => {
      call.hasBegun = true;
      if (fields['grpc-status'] === undefined) return;
      const text = decodeURIComponent(String(fields['grpc-message'] ?? ''));
      call.status = { code: Number(fields['grpc-status']), text };
    };
    stream.on('error', () => {});
    stream.on('response', note).on('trailers', note);
    stream.end(Buffer.concat(withPrefix(rpc.request as MessageCodec<unknown, unknown>, init)));
    return call;
  }
  return { admission, eventually, open, port: listener.port };
}
