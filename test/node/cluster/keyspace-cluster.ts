// A `NodeCluster` for the tests of the etcd API. Calls go to `Node.etcd`, below gRPC, and every
// message passes through its codec.

import assert from 'node:assert/strict';
import type { KeyspaceService } from '../../../src/lib/api/keyspace/keyspace-service.ts';
import type { ReadBudget } from '../../../src/lib/kernel/budget.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { KeyValue } from '../../../src/lib/wire/gen/etcd/mvcc_pb.ts';
import { KV, Watch } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { MessageCodec } from '../../../src/lib/wire/protobuf/message-codec.ts';
import {
  optionalIdentity,
  tokenIdentity,
} from '../../../src/node/features/etcd/auth/identities.ts';
import type { EtcdCall } from '../../../src/node/features/etcd/etcd-call.ts';
import { receive, receiveLarge } from '../../harness/large-responses.ts';
import { startFeatures, textOf } from './feature-cluster.ts';

interface Rpc<Init, Response> {
  readonly request: MessageCodec<Init, unknown>;
  readonly response: MessageCodec<never, Response>;
}

/** Node n4 has no replicas, so its calls cross the network. */
export interface Target {
  readonly timeoutMs?: number;
  readonly keyspace?: string;
  readonly node?: string;
  readonly requiresLeader?: boolean;
  readonly origin?: string;
  readonly keyspaceHeader?: string;
  readonly authorize?: () => void;
  /** From `Authenticate`. */
  readonly token?: string;
  /** Undefined for a user of the cluster. The default is that of a node without `--auth`. */
  readonly identity?: EtcdCall['identity'];
  readonly signal?: AbortSignal;
  readonly budget?: ReadBudget;
  /** Paces the pages of a large unary response. */
  readonly ready?: () => Promise<void> | undefined;
}

export const ALL = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
export const pairsOf = (kvs: readonly KeyValue[]) =>
  kvs.map(({ key, value }) => `${textOf(key)}=${textOf(value)}`);

export async function startKeyspaces(...options: Parameters<typeof startFeatures>) {
  const native = await startFeatures(...options);
  const { cluster } = native;
  const admin = <Result>(
    work: (keyspaces: KeyspaceService, limit: { deadline: number }) => Promise<Result>,
    name = 'n4',
  ) => native.call((_, limit) => work(cluster.member(name).node.etcd.keyspaces, limit), name);

  const open = (rpc: unknown, target: Target) => {
    const { keyspace = 'k', node: name = 'n4', requiresLeader = false } = target;
    const { node, clock } = cluster.member(name);
    const method = node.etcd.methods.find((one) => one.method === rpc);
    assert.ok(method);
    const abort = new AbortController();
    const { logins } = node.etcd.auth;
    const token =
      target.token === undefined ? undefined : tokenIdentity(target.token, keyspace, logins);
    const call: EtcdCall = {
      keyspace,
      origin: target.origin ?? 'http://node',
      keyspaceHeader: target.keyspaceHeader,
      signal: target.signal ?? abort.signal,
      requiresLeader,
      authorize: target.authorize ?? (() => {}),
      identity: 'identity' in target ? target.identity : optionalIdentity(token),
      checkToken: undefined,
    };
    return {
      method,
      call: {
        ...call,
        deadline: clock.now() + (target.timeoutMs ?? 30_000),
        budget: target.budget,
      },
      abort,
      clock,
    };
  };

  /** Starts a unary call without running the cluster. */
  const begin = <Init, Response>(
    rpc: Rpc<Init, Response>,
    init: NoInfer<Init>,
    target: Target = {},
  ) => {
    const { method, call, clock } = open(rpc, target);
    assert.ok(method.kind !== 'stream');
    const { ready = () => undefined } = target;
    const result = method
      .run(rpc.request.decode(rpc.request.encode(init)) as never, call)
      .then((response) => receive(response, { codec: rpc.response, clock, call, ready }));
    result.catch(() => {}); // The test awaits it later.
    return result;
  };
  const call: typeof begin = (rpc, init, target) => cluster.settle(begin(rpc, init, target));

  /** bcrypt runs on real threads, so the simulated time must wait for it. */
  const withHash: typeof begin = async (rpc, init, target) => {
    let isDone = false;
    const result = begin(rpc, init, { ...target, timeoutMs: 3_600_000 }).finally(() => {
      isDone = true;
    });
    result.catch(() => {});
    while (!isDone) await Promise.all([cluster.run(5), new Promise((done) => setTimeout(done, 5))]);
    return result;
  };

  const stream = <Init, Response>(rpc: Rpc<Init, Response>, target: Target = {}) => {
    const { method, call: context, abort, clock } = open(rpc, target);
    assert.ok(method.kind === 'stream');
    const queue: never[] = [];
    const responses: Response[] = [];
    let arrived = Promise.withResolvers<void>();
    let stalled: PromiseWithResolvers<void> | undefined;
    async function* requests() {
      for (;;) {
        yield* queue.splice(0);
        if (queue.length === 0) await arrived.promise;
        arrived = Promise.withResolvers();
      }
    }
    const ready = () => stalled?.promise;
    const sink = {
      ready,
      sendLarge: async (message: object, call: EtcdCall) =>
        void responses.push(
          await receiveLarge(message, { codec: rpc.response, clock, call, ready }),
        ),
      send: (response: object) =>
        void responses.push(rpc.response.decode(rpc.response.encode(response as never))),
    };
    const ended = method.run(requests(), sink, context);
    ended.catch(() => {});
    return {
      responses,
      ended,
      abort: () => abort.abort(),
      send: (init: Init) => {
        queue.push(rpc.request.decode(rpc.request.encode(init)) as never);
        arrived.resolve();
      },
      /** The client stops reading, until it calls the result. */
      stall: () => {
        stalled = Promise.withResolvers();
        return () => {
          stalled?.resolve();
          stalled = undefined;
        };
      },
    };
  };

  type Create = Extract<
    Parameters<typeof Watch.methods.watch.request.encode>[0]['requestUnion'],
    { case: 'createRequest' }
  >['value'];
  const watch = async (value: Create, target?: Target) => {
    const opened = stream(Watch.methods.watch, target);
    opened.send({ requestUnion: { case: 'createRequest', value } });
    await cluster.until(() => opened.responses.length > 0, 'the watch is created');
    const events = () => opened.responses.flatMap((response) => response.events);
    return { ...opened, events };
  };
  const put = async (key: string, value: string | Uint8Array, target?: Target) => {
    const bytes = typeof value === 'string' ? utf8(value) : value;
    const { header } = await call(KV.methods.put, { key: utf8(key), value: bytes }, target);
    return header?.revision ?? 0;
  };
  const pairs = async (target?: Target) => pairsOf((await call(KV.methods.range, ALL, target)).kvs);
  const create = (name: string, settings = {}) =>
    admin((keyspaces, limit) => keyspaces.create({ name, ...settings }, limit));
  const status = (name = 'k') => admin((keyspaces, limit) => keyspaces.status(name, limit));
  return {
    cluster,
    native,
    admin,
    create,
    status,
    begin,
    call,
    withHash,
    stream,
    watch,
    put,
    pairs,
  };
}
