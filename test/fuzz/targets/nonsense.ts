// One node of the cluster temporarily sends its real calls and responses with mutated fields. Its
// Raft messages stay unchanged, because Raft trusts its members.

import * as fc from 'fast-check';
import {
  ExchangeRequest,
  type ExchangeRequestInit,
  ExchangeResponse,
  type ExchangeResponseInit,
} from '../../../src/lib/wire/gen/matrixkv/v1/transport_pb.ts';
import type { MessageCodec } from '../../../src/lib/wire/protobuf/message-codec.ts';
import { NodeCluster } from '../../node/cluster/node-cluster.ts';
import { expectService, NODES } from '../expected-service.ts';
import { spoil } from '../hostile-fields.ts';
import { tappedWire } from '../tapped-wire.ts';
import { type Target, target } from '../target.ts';

interface Nonsense {
  readonly from: string;
  /** The field and value to mutate in each successive frame that has calls or responses. */
  readonly changes: readonly Change[];
}

const CHANGES_MAX = 40;

export const NONSENSE: readonly Target[] = [
  target<Nonsense>({
    name: 'nonsense-node',
    input: fc.record({
      from: fc.constantFrom(...NODES),
      changes: fc.array(fc.tuple(fc.nat(), fc.nat()), { minLength: 1, maxLength: CHANGES_MAX }),
    }),
    runs: 12,
    open: () => ({ take }),
    show: (nonsense) => JSON.stringify(nonsense),
  }),
];

async function take({ from, changes }: Nonsense): Promise<void> {
  const left: Change[] = [];
  const taps = {
    request: (frame: ExchangeRequestInit) => changedRequest(frame, left),
    response: (frame: ExchangeResponseInit) => changedResponse(frame, left),
  };
  const cluster = await NodeCluster.start(NODES.length, {
    wireOf: (wire, name) => (name === from ? tappedWire(wire, taps) : wire),
  });
  await expectService(cluster);
  left.push(...changes);
  for (let round = 0; round < CHANGES_MAX && left.length > 0; round += 1) {
    for (const name of NODES) await cluster.write(name, 'key', 'value');
    await cluster.run(300);
  }
  left.length = 0;
  await expectService(cluster);
}

type Change = readonly [number, number];

function changedRequest(sent: ExchangeRequestInit, left: Change[]): ExchangeRequestInit {
  const frame = carried(ExchangeRequest, sent);
  const change = frame?.calls.length ? left.shift() : undefined;
  if (frame === undefined || change === undefined) return sent;
  const identity = identityIn(frame);
  spoil(frame.calls, ...change);
  const changed = carried(ExchangeRequest, frame);
  // Keep identities unchanged. A node with a different identity is rejected and must exit, and a
  // write with the sequence number of another call in its session replaces that call (ADR 0005).
  return changed === undefined || identityIn(changed) !== identity ? sent : changed;
}

function identityIn({ calls }: ExchangeRequest): string {
  const identities = calls.map(({ request }) => {
    const asked = request?.request;
    if (asked?.case === 'shard') {
      const { clientId, sequence } = asked.value.session ?? {};
      return [clientId, sequence];
    }
    if (asked?.case === 'registerStore') {
      return [asked.value.store?.id, asked.value.incarnation, asked.value.nonce];
    }
    if (asked?.case !== 'storeHeartbeat') return [];
    return [asked.value.storeId, asked.value.incarnation, asked.value.nonce];
  });
  return identities.flat().join();
}

function changedResponse(sent: ExchangeResponseInit, left: Change[]): ExchangeResponseInit {
  const frame = carried(ExchangeResponse, sent);
  const change = frame?.answers.length ? left.shift() : undefined;
  if (frame === undefined || change === undefined) return sent;
  spoil(frame.answers, ...change);
  return carried(ExchangeResponse, frame) ?? sent;
}

/** Returns the frame as the receiver decodes it, or undefined if it cannot be transmitted. */
function carried<Init, Frame>(codec: MessageCodec<Init, Frame>, frame: Init): Frame | undefined {
  try {
    return codec.decode(codec.encode(frame));
  } catch {
    return undefined;
  }
}
