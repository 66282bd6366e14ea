// A hostile peer sends recorded frames with mutated fields to the nodes of a cluster. The recording
// started in the same way, so its shards, replicas and terms match. The peer must not crash a node,
// block one for long, or cause unbounded growth.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SUPPORTED_CLUSTER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { ExchangeRequest } from '../../../src/lib/wire/gen/matrixkv/v1/transport_pb.ts';
import type { LinkEvents } from '../../../src/lib/wire/streams/link.ts';
import {
  decodeHeader,
  encodeHeader,
  encodePart,
} from '../../../src/node/core/shard/snapshot-codec.ts';
import { dataKey } from '../../../src/node/core/storage/keys.ts';
import { encodeValue } from '../../../src/node/features/kv/state/record.ts';
import { NodeCluster } from '../../node/cluster/node-cluster.ts';
import { expectService, isOfLaterProcess, NODES } from '../expected-service.ts';
import { mutatedFrames, spoil } from '../hostile-fields.ts';
import { RECORDED } from '../recorded-frames.ts';
import { type Target, target } from '../target.ts';

interface Hostile {
  readonly to: string;
  /** The identity and address that the peer claims. */
  readonly storeId: number;
  readonly address: string;
  readonly frame: Uint8Array;
}

interface HostileSnapshot {
  readonly to: string;
  readonly changes: readonly (readonly [number, number])[];
}

const FRAMES_MAX = 5;

const hostile = fc.record({
  to: fc.constantFrom(...NODES),
  storeId: fc.constantFrom(0, 0, 99, 1, 2, 3),
  address: fc.constantFrom('stranger', '', 'n1', 'n2', '['),
  frame: mutatedFrames(ExchangeRequest, RECORDED.requests),
});

export const PEERS: readonly Target[] = [
  target<readonly Hostile[]>({
    name: 'peer',
    input: fc.array(hostile, { minLength: 1, maxLength: FRAMES_MAX }),
    runs: 30,
    open: () => ({ take }),
    show: (frames) =>
      frames
        .map(
          ({ to, storeId, address, frame }) =>
            `to ${to} as ${storeId} at "${address}" ${Buffer.from(frame).toString('hex')}\n${textOf(frame)}`,
        )
        .join('\n'),
  }),
  target<HostileSnapshot>({
    name: 'peer-snapshot',
    input: fc.record({
      to: fc.constantFrom(...NODES),
      changes: fc.array(fc.tuple(fc.nat(), fc.nat()), { maxLength: 3 }),
    }),
    runs: 20,
    open: () => ({ take: takeSnapshot }),
    show: (snapshot) => JSON.stringify(snapshot),
  }),
];

async function take(frames: readonly Hostile[]): Promise<void> {
  const cluster = await NodeCluster.start(NODES.length);
  const wire = cluster.strangerAt('stranger');
  for (const { to, storeId, address, frame } of frames) {
    const link = wire.openExchange({ address: to, lane: 'control' }, DEAF);
    const who = { fromStoreId: storeId, fromAddress: address, incarnation: 1 };
    link.write({
      hello: {
        ...who,
        clusterId: 'test',
        protocolVersion: 1,
        supportedVersion: SUPPORTED_CLUSTER_VERSION,
      },
    });
    const sound = decoded(frame);
    if (sound !== undefined && !isOfLaterProcess(sound)) link.write(sound);
    await cluster.run(50);
  }
  await expectService(cluster);
  const { length } = await cluster.stores('n1');
  assert.ok(length <= NODES.length + frames.length, `There are ${length} stores`);
}

/** Sends a snapshot of the cluster's only shard as its leader would, with a few fields mutated. */
async function takeSnapshot({ to, changes }: HostileSnapshot): Promise<void> {
  const cluster = await NodeCluster.start(NODES.length);
  await expectService(cluster);
  const { node, clock } = cluster.member(to);
  const context = { deadline: clock.now() + 5000 };
  const [shard] = await cluster.settle(node.admin.shards({ isLocal: true }, context));
  assert.ok(shard);
  const { id, start, end, epoch, replicas, leaderStoreId } = shard;
  const from = replicas.find(({ storeId }) => storeId === leaderStoreId)?.replicaId ?? 0;
  const target = replicas.find(({ storeId }) => storeId === node.admin.storeId)?.replicaId ?? 0;
  const meta = {
    id,
    start,
    end,
    epoch: { ...epoch },
    replicas: replicas.map((one) => ({ ...one })),
  };
  let header = encodeHeader({ meta, last: { term: 2, index: 100 }, from, to: target, term: 2 });
  for (const change of changes) header = changedHeader(header, change);
  const link = cluster.strangerAt('stranger').openSnapshot({ address: to }, DEAF);
  const hello = {
    clusterId: 'test',
    fromAddress: 'stranger',
    protocolVersion: 1,
    supportedVersion: SUPPORTED_CLUSTER_VERSION,
  };
  link.write({ hello, header });
  const key = dataKey(utf8('key'));
  const entries = [{ key, value: encodeValue(key, { version: 9, value: utf8('value') }) }];
  link.write({ chunk: encodePart({ type: 'entries', entries }) });
  link.write({ chunk: encodePart({ type: 'end', entries: entries.length }), isLast: true });
  link.end();
  await cluster.run(500);
  await expectService(cluster);
}

/** Returns the original bytes if the mutated header cannot be encoded. */
function changedHeader(bytes: Uint8Array, [place, value]: readonly [number, number]): Uint8Array {
  const header = decodeHeader(bytes);
  spoil(header, place, value);
  try {
    return encodeHeader(header);
  } catch {
    return bytes;
  }
}

function decoded(frame: Uint8Array): ExchangeRequest | undefined {
  try {
    return ExchangeRequest.decode(frame);
  } catch {
    return undefined; // gRPC rejects it before it reaches a node.
  }
}

function textOf(frame: Uint8Array): string {
  return JSON.stringify(decoded(frame), (_name, value: unknown) =>
    typeof value === 'bigint' ? String(value) : value,
  );
}

const DEAF: LinkEvents<unknown> = { onFrame() {}, onDrain() {}, onEnd() {}, onClose() {} };
