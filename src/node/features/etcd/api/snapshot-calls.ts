// etcd's `Snapshot` call, which `etcdctl snapshot save` makes. The node reads the keys of one
// revision from the leader as fast as the client takes them, and writes etcd's file from them.

import { EtcdSnapshotWriter } from '../../../../lib/etcd-snapshot/snapshot-writer.ts';
import { afterSilence, type Clock, type Timer } from '../../../../lib/kernel/clock.ts';
import type { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import {
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  type ResponseHeader,
  type SnapshotResponseInit,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceRangePage } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { readAsRoot } from '../auth/auth-calls.ts';
import type { KeyspaceRouter } from '../client/keyspace-router.ts';
import { EVERY_KEY, RangeCursor, rangeRequest } from '../client/ranges.ts';
import { type EtcdCall, type ResponseSink, runBudgeted, stepOf } from '../etcd-call.ts';
import { CODE, EtcdError, etcdError } from '../etcd-error.ts';
import { LEASES_MAX, TTL_SECONDS_MIN } from '../etcd-limits.ts';

export interface EtcdSnapshotCallsOptions {
  readonly clock: Clock;
  readonly router: KeyspaceRouter;
}

interface Stream extends EtcdSnapshotCallsOptions {
  readonly call: EtcdCall;
  readonly sink: ResponseSink<SnapshotResponseInit>;
}

/** etcd stores its keys in the order of their revisions. */
const ALL_BY_REVISION = rangeRequest({
  ...EVERY_KEY,
  sortTarget: RangeRequest_SortTarget.MOD,
  sortOrder: RangeRequest_SortOrder.ASCEND,
});
/** Per keyspace and node. A snapshot holds all leases and a page outside the memory budget. */
const SNAPSHOTS_MAX = 2;
/** How long a client may read nothing. The leader's safe point lasts as long after each page. */
const STALL_MS_MAX = 60_000;
/** The timeout is long because a leader sorts all keys for the first page that it serves. */
const PAGE_MS_MAX = 300_000;
/** Below the limit on a message that most gRPC clients have. */
const BLOB_BYTES_MAX = 1024 * 1024;

export class EtcdSnapshotCalls {
  readonly #options: EtcdSnapshotCallsOptions;
  readonly #running = new Map<string, number>();

  constructor(options: EtcdSnapshotCallsOptions) {
    this.#options = options;
  }

  async snapshot(sink: Stream['sink'], call: EtcdCall): Promise<void> {
    const { keyspace } = call;
    const { clock, router } = this.#options;
    const { auth } = await readAsRoot(router, stepOf(call, clock));
    const count = (change: number): number => {
      const running = (this.#running.get(keyspace) ?? 0) + change;
      if (running === 0) this.#running.delete(keyspace);
      else this.#running.set(keyspace, running);
      return running;
    };
    try {
      if (count(1) > SNAPSHOTS_MAX) throw etcdError('tooManyRequests');
      await sendSnapshot({ ...this.#options, call, sink }, auth.exported);
    } finally {
      count(-1);
    }
  }
}

interface Page extends Omit<KeyspaceRangePage, 'kvs'> {
  readonly header: ResponseHeader;
  readonly kvs: KeyValue[];
}

async function sendSnapshot(stream: Stream, users: Uint8Array): Promise<void> {
  const { clock, router, sink } = stream;
  const cursor = new RangeCursor(router, { request: ALL_BY_REVISION });
  // The page is sent after the step, because a sink may wait in it for a client that has stalled.
  const readPage = async (): Promise<Page> => {
    const { header, value } = await runBudgeted(stream, (step) =>
      cursor.next({ ...step, deadline: clock.now() + PAGE_MS_MAX }),
    );
    return { ...value, header, kvs: [...value.kvs] };
  };
  const { header, ...first } = await readPage();
  const ttls = await readTtls(stream, header.clusterId);
  const leasesMax = ttls.size + Math.min(first.count, LEASES_MAX);
  const writer = new EtcdSnapshotWriter(
    {
      revision: header.revision,
      keys: first.count,
      encodedBytes: first.encodedBytes,
      leases: leasesMax,
    },
    users,
  );
  const send = (part: Uint8Array): void => {
    for (let at = 0; at < part.length; at += BLOB_BYTES_MAX) {
      const blob = part.subarray(at, at + BLOB_BYTES_MAX);
      const remainingBytes = writer.remainingBytes + part.length - at - blob.length;
      sink.send({ header, blob, remainingBytes });
    }
  };
  const sendKeys = (keys: readonly KeyValue[]): void => {
    // A lease that has ended since the revision must exist, or etcd would keep its keys forever.
    for (const { lease } of keys)
      if (lease !== 0n && !ttls.has(lease)) ttls.set(lease, TTL_SECONDS_MIN);
    // Only an imported keyspace can exceed `LEASES_MAX`, and those leases must have just ended.
    if (ttls.size > leasesMax) throw etcdError('compacted');
    for (const part of writer.add(keys)) send(part);
  };
  for (const part of writer.start()) send(part);
  sendKeys(first.kvs.splice(0));
  while (!cursor.isDone) {
    await untilReady(stream);
    sendKeys((await readPage()).kvs);
  }
  for (const part of writer.finish(ttls)) {
    await untilReady(stream);
    send(part);
  }
}

async function readTtls(stream: Stream, keyspaceId: bigint): Promise<Map<bigint, number>> {
  const { header, value } = await runBudgeted(stream, (context) => stream.router.leases(context));
  // The keyspace was deleted and created again.
  if (header.clusterId !== keyspaceId) throw etcdError('compacted');
  return new Map(value.leases.map(({ id, ttlSeconds }) => [id, ttlSeconds]));
}

async function untilReady({ clock, call, sink }: Stream): Promise<void> {
  const ready = sink.ready();
  if (ready !== undefined) {
    await new Promise<void>((resolve, reject) => {
      const text = 'The client has not read the snapshot for a minute';
      const wait = (progress = sink.progress): Timer =>
        afterSilence(clock, STALL_MS_MAX, () => {
          if (sink.progress === progress) reject(new EtcdError(CODE.unavailable, text));
          else timer = wait();
        });
      let timer = wait();
      void ready.then(() => timer.cancel()).then(resolve);
    });
  }
  if (call.signal.aborted) throw etcdError('stopped');
}
