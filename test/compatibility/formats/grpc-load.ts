// Concurrent gRPC clients of a keyspace and of native keys, at all nodes during a rolling upgrade.
// Each key has one writer and holds the number of its writes, so every read has one correct result.

import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SecureContext } from 'node:tls';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import {
  Compare_CompareTarget,
  KV as Etcd,
  Watch,
  type WatchRequestInit,
  type WatchResponse,
} from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { KV as Native } from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { toMethodDefinition } from '../../../src/lib/wire/grpc/grpc.ts';
import { dialDuplex } from '../../../src/lib/wire/grpc/grpc-streams.ts';
import {
  type ChannelTarget,
  UnaryChannel,
  type UnaryMethod,
} from '../../../src/lib/wire/grpc/unary-channel.ts';
import { NOOP_EVENTS } from '../../../src/lib/wire/streams/link.ts';
import { until } from '../../harness/until.ts';

const WRITERS_PER_KIND = 4;
const WRITES_PER_STAGE = 1_000;
const PATIENCE_MS = 120_000;
const REDIAL_MS = 100;
/** The revision of the first write to a keyspace. */
const FIRST_REVISION = 2;
const ALL = { key: utf8('\0'), rangeEnd: utf8('\0') };

type Target = Pick<ChannelTarget, 'address' | 'secureContext'>;

interface State {
  readonly count: number;
  /** etcd's `mod_revision`, or the native version. */
  readonly revision: number;
}

interface Write extends State {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

interface Kind {
  read(node: Node, key: Uint8Array): Promise<State>;
  /** Receives the key's state before the write, and returns the new revision. */
  write(node: Node, write: Write): Promise<number | undefined>;
}

const KINDS: Readonly<Record<string, Kind>> = {
  'etcd-put': {
    read: range,
    write: async (node, { key, value }) =>
      (await node.call(Etcd, Etcd.methods.put, { key, value })).header?.revision,
  },
  'etcd-update': {
    read: range,
    write: async (node, { key, value, revision }) => {
      const targetUnion = { case: 'modRevision', value: revision } as const;
      const { succeeded, header } = await node.call(Etcd, Etcd.methods.txn, {
        compare: [{ key, target: Compare_CompareTarget.MOD, targetUnion }],
        success: [{ request: { case: 'requestPut', value: { key, value } } }],
        failure: [{ request: { case: 'requestRange', value: { key } } }],
      });
      assert.ok(succeeded, `The update of ${textOf(key)} has conflicted`);
      return header?.revision;
    },
  },
  'native-put': {
    read: get,
    write: async (node, { key, value }) =>
      (await node.call(Native, Native.methods.put, { key, value })).version,
  },
  'native-increment': {
    read: get,
    write: async (node, { key }) =>
      (await node.call(Native, Native.methods.increment, { key })).version,
  },
};

export class GrpcLoad {
  readonly #nodes: readonly Node[];
  /** The acknowledged writes to the keyspace, as `key=value` by revision. */
  readonly #acknowledged = new Map<number, string>();
  readonly #failures: unknown[] = [];
  readonly #writers: Promise<unknown>[];
  #writes = 0;
  #isStopped = false;

  /** Needs an unused keyspace `default` that keeps its whole history. */
  constructor(urls: readonly string[], secureContext?: SecureContext) {
    this.#nodes = urls.map((url) => new Node({ address: new URL(url).host, secureContext }));
    const report = (error: unknown): unknown => this.#failures.push(error);
    for (const node of this.#nodes) node.watch().catch(report);
    this.#writers = Object.entries(KINDS).flatMap(([name, kind]) =>
      Array.from({ length: WRITERS_PER_KIND }, (_, at) =>
        this.#write(kind, `${name}-${at}`).catch(report),
      ),
    );
  }

  /** The clients keep calling the node. Only these calls may fail. */
  async whileRestarting(index: number, restart: () => Promise<void>): Promise<void> {
    await this.#nodes[index]?.whileRestarting(restart);
  }

  /** Waits for a fixed number of writes, and until every watch has delivered them. */
  async pass(stage: string): Promise<void> {
    const goal = this.#writes + WRITES_PER_STAGE;
    await this.#until(stage, () => this.#writes >= goal);
    await this.#checkWatches();
    console.log(`${stage}: ${this.#writes} gRPC writes, each read at all nodes`);
  }

  /** Stops the writers, which read all their keys once more. */
  async finish(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#writers);
    await this.#checkWatches();
    console.log(`Each node's watch has delivered all ${this.#acknowledged.size} etcd writes.`);
  }

  close(): void {
    this.#isStopped = true;
    for (const node of this.#nodes) node.close();
  }

  async #write(kind: Kind, name: string): Promise<void> {
    const readAll = (key: string): Promise<(State | undefined)[]> =>
      Promise.all(this.#nodes.map((node) => node.attempt(() => kind.read(node, utf8(key)))));
    // A failed write may still be applied later, so the writer continues with a new key.
    const abandoned = new Map<string, number>();
    const currentKey = (): string => `${name}/${abandoned.size}`;
    let state: State = { count: 0, revision: 0 };
    while (!this.#isStopped) {
      const node = this.#nodes[Math.floor(Math.random() * this.#nodes.length)] as Node;
      const [key, count] = [currentKey(), state.count + 1];
      const write = { ...state, key: utf8(key), value: utf8(`${count}`) };
      const revision = await node.attempt(() => kind.write(node, write));
      if (revision === undefined) {
        abandoned.set(key, state.count);
        state = { count: 0, revision: 0 };
        continue;
      }
      state = { count, revision };
      if (kind.read === range) this.#acknowledge(revision, `${key}=${count}`);
      for (const found of await readAll(key)) assert.deepEqual(found ?? state, state);
      this.#writes += 1;
    }
    for (const found of await readAll(currentKey())) assert.deepEqual(found, state);
    for (const [key, count] of abandoned) {
      for (const found of await readAll(key))
        assert.ok(found?.count === count || found?.count === count + 1, `${key}: ${found?.count}`);
    }
  }

  #acknowledge(revision: number, write: string): void {
    assert.equal(this.#acknowledged.get(revision), undefined, `${write} reuses a revision`);
    this.#acknowledged.set(revision, write);
  }

  async #checkWatches(): Promise<void> {
    const writes = [...this.#acknowledged];
    const last = writes.reduce((highest, [revision]) => Math.max(highest, revision), 0);
    for (const { events } of this.#nodes) {
      await this.#until(`the event of revision ${last}`, () => events.has(last));
      for (const [revision, write] of writes) assert.equal(events.get(revision), write);
    }
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    await until({ what, withinMs: PATIENCE_MS }, () =>
      holds() || this.#failures.length > 0 ? '' : 'progress of the gRPC clients',
    );
    assert.ifError(this.#failures[0]);
  }
}

/** The connections to one node. */
class Node {
  /** What its watch has delivered, as `key=value` by revision. */
  readonly events = new Map<number, string>();
  readonly #target: Target;
  readonly #closed = new AbortController();
  #channel: UnaryChannel;
  /** Odd during a restart. */
  #phase = 0;

  constructor(target: Target) {
    this.#target = target;
    this.#channel = this.#dial();
  }

  call<Init, Response>(
    { typeName: service }: { readonly typeName: string },
    method: UnaryMethod<Init, Response>,
    request: NoInfer<Init>,
  ): Promise<Response> {
    return this.#channel.call(method, { service, request, headers: {}, timeoutMs: PATIENCE_MS });
  }

  /** Returns undefined if the call fails while this node restarts. */
  async attempt<Result>(call: () => Promise<Result>): Promise<Result | undefined> {
    const phase = this.#phase;
    try {
      return await call();
    } catch (error) {
      if (error instanceof MatrixError && (phase % 2 === 1 || phase < this.#phase)) return;
      throw error;
    }
  }

  async whileRestarting(restart: () => Promise<void>): Promise<void> {
    this.#phase += 1;
    await restart();
    // The old channel would fail calls until its backoff ends.
    this.#channel.close();
    this.#channel = this.#dial();
    this.#phase += 1;
  }

  /** Resumes after a restart, as etcd's clients do. Each revision has exactly one event. */
  async watch(): Promise<never> {
    for (;;) {
      await this.attempt(() => this.#watchOnce());
      await sleep(REDIAL_MS, undefined, { signal: this.#closed.signal });
    }
  }

  close(): void {
    this.#closed.abort();
    this.#channel.close();
  }

  async #watchOnce(): Promise<void> {
    const responses = new PassThrough({ objectMode: true, signal: this.#closed.signal });
    const method = toMethodDefinition<WatchRequestInit, WatchResponse>(Watch, Watch.methods.watch);
    const link = dialDuplex(
      { ...this.#target, method, keepaliveTimeoutMs: PATIENCE_MS },
      {
        ...NOOP_EVENTS,
        onFrame: (response) => responses.write(response),
        onClose: (error) => responses.destroy(error),
      },
    );
    const value = { ...ALL, startRevision: FIRST_REVISION + this.events.size };
    link.write({ requestUnion: { case: 'createRequest', value } });
    for await (const {
      canceled,
      cancelReason,
      events,
    } of responses as AsyncIterable<WatchResponse>) {
      assert.ok(!canceled, cancelReason);
      for (const { kv } of events) {
        assert.equal(
          kv?.modRevision,
          FIRST_REVISION + this.events.size,
          'A watch has skipped or repeated an event',
        );
        this.events.set(kv.modRevision, `${textOf(kv.key)}=${textOf(kv.value)}`);
      }
    }
  }

  #dial(): UnaryChannel {
    return new UnaryChannel({ ...this.#target, responseBytesMax: 2 ** 20 }, new SystemClock());
  }
}

async function range(node: Node, key: Uint8Array): Promise<State> {
  const [kv] = (await node.call(Etcd, Etcd.methods.range, { key })).kvs;
  if (kv === undefined) return { count: 0, revision: 0 };
  assert.equal(`${kv.version}`, textOf(kv.value), `The version of ${textOf(key)} is wrong`);
  return { count: kv.version, revision: kv.modRevision };
}

async function get(node: Node, key: Uint8Array): Promise<State> {
  const { value, version } = await node.call(Native, Native.methods.get, { key });
  return { count: Number(textOf(value)), revision: version };
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString();
}
