// Records the real traffic of a simulated cluster from the first hello: elections, registration,
// heartbeats, writes and reads. The run is deterministic, so the frames match the shards, replicas
// and terms of any other cluster that started in the same way.

import { EMPTY, utf8 } from '../../src/lib/kernel/bytes.ts';
import {
  ExchangeRequest,
  type ExchangeRequestInit,
  ExchangeResponse,
  type ExchangeResponseInit,
} from '../../src/lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { NodeCluster } from '../node/cluster/node-cluster.ts';
import { tappedWire } from './tapped-wire.ts';

interface RecordedFrames {
  /** Each holds one envelope, one call, or the heartbeats of one frame. */
  readonly requests: readonly Uint8Array[];
  /** Each holds one response. */
  readonly responses: readonly Uint8Array[];
}

/** The number of frames to keep of each kind. */
const ALIKE_MAX = 2;

async function recordFrames(): Promise<RecordedFrames> {
  const requests = new Map<string, Uint8Array[]>();
  const responses = new Map<string, Uint8Array[]>();
  const cluster = await NodeCluster.start(3, {
    wireOf: (wire) =>
      tappedWire(wire, {
        request: (frame) => {
          keepRequests(requests, frame);
          return frame;
        },
        response: (frame) => {
          keepResponses(responses, frame);
          return frame;
        },
      }),
  });
  for (const { name, node, clock } of cluster.members.values()) {
    const context = { deadline: clock.now() + 5000 };
    await cluster.write(name, `key of ${name}`, 'value');
    await cluster.read(name, `key of ${name}`);
    const writes = [
      { type: 'put', key: utf8(`one of ${name}`), value: utf8('value') },
      { type: 'delete', key: utf8(`two of ${name}`), precondition: { type: 'absent' } },
    ] as const;
    await cluster.settle(node.kv.batch(writes, context));
    const everything = { start: EMPTY, end: EMPTY, limit: 10, reverse: false, keysOnly: false };
    await cluster.settle(node.kv.scan(everything, context));
    await cluster.settle(node.kv.count(everything, context));
    await cluster.settle(node.admin.cluster(context));
    const [shard] = await cluster.settle(node.admin.shards({ isLocal: false }, context));
    if (shard === undefined) throw new Error('There is no shard');
    const storeId = node.admin.storeId;
    await cluster.settle(node.admin.transferLeader({ shardId: shard.id, storeId }, context));
    await cluster.settle(node.admin.cancelDrain(storeId, context));
    await cluster.run(500);
  }
  await cluster.write('n1', 'key of n1');
  await cluster.write('n2', 'key of n1');
  await cluster.stores('n3');
  await cluster.run(2000);
  return { requests: [...requests.values()].flat(), responses: [...responses.values()].flat() };
}

function keepRequests(into: Map<string, Uint8Array[]>, sent: ExchangeRequestInit): void {
  const { envelopes, calls, heartbeats } = ExchangeRequest.decode(ExchangeRequest.encode(sent));
  for (const envelope of envelopes) {
    keep(into, `${envelope.body.case}`, ExchangeRequest.encode({ envelopes: [envelope] }));
  }
  for (const call of calls) {
    const request = call.request?.request;
    const operation = request?.case === 'shard' ? request.value.operation.case : '';
    keep(into, `${request?.case} ${operation}`, ExchangeRequest.encode({ calls: [call] }));
  }
  if (heartbeats !== undefined) keep(into, 'heartbeats', ExchangeRequest.encode({ heartbeats }));
}

function keepResponses(into: Map<string, Uint8Array[]>, sent: ExchangeResponseInit): void {
  const { answers } = ExchangeResponse.decode(ExchangeResponse.encode(sent));
  for (const answer of answers) {
    const response = answer.response?.response;
    const result = response?.case === 'shard' ? response.value.result.case : '';
    keep(into, `${response?.case} ${result}`, ExchangeResponse.encode({ answers: [answer] }));
  }
}

function keep(into: Map<string, Uint8Array[]>, kind: string, frame: Uint8Array): void {
  const alike = into.get(kind) ?? [];
  into.set(kind, alike);
  if (alike.length < ALIKE_MAX) alike.push(frame);
}

export const RECORDED: RecordedFrames = await recordFrames();
