// A node of the cluster that talks nonsense for a while: in the calls and answers that it really
// sends, fields have other values. Its Raft messages are left as they are: Raft believes its
// members.

import fc from 'fast-check';
import {
  ExchangeRequest,
  type ExchangeRequestInit,
  ExchangeResponse,
  type ExchangeResponseInit,
} from '../../../src/wire/gen/matrixkv/v1/transport_pb.ts';
import type { MessageCodec } from '../../../src/wire/protobuf/message-codec.ts';
import { NodeCluster } from '../../node/node-cluster.ts';
import { expectService, NODES } from '../expected-service.ts';
import { spoil } from '../hostile-fields.ts';
import { tappedWire } from '../tapped-wire.ts';
import { type Target, target } from '../target.ts';

interface Nonsense {
  readonly from: string;
  /** For each frame with calls or answers, in turn: which field, and which value. */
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
  // With another identity the node is not believed to be itself any more, and has to end; and a
  // write that is stamped as another call of its session takes that one's place (ADR 0005).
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

/** The frame as it arrives, and undefined for what no wire can carry. */
function carried<Init, Frame>(codec: MessageCodec<Init, Frame>, frame: Init): Frame | undefined {
  try {
    return codec.decode(codec.encode(frame));
  } catch {
    return undefined;
  }
}
