// Calls the etcd API of a node below gRPC. Every message passes through its codec.

import type { KeyspaceService } from '../../../src/lib/api/keyspace/keyspace-service.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { type Clock, sleep } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { between } from '../../../src/lib/kernel/random.ts';
import type { MessageCodec } from '../../../src/lib/wire/protobuf/message-codec.ts';
import { optionalIdentity } from '../../../src/node/features/etcd/auth/identities.ts';
import type { EtcdCall } from '../../../src/node/features/etcd/etcd-call.ts';
import {
  EtcdError,
  type Failure,
  failureOf,
  toEtcdError,
} from '../../../src/node/features/etcd/etcd-error.ts';
import type { InstalledEtcd } from '../../../src/node/features/etcd/install-etcd.ts';
import { receive, receiveLarge } from '../../harness/large-responses.ts';
import { isRejection } from '../clients/rejections.ts';
import { violated } from '../invariants/violation.ts';
import type { ActorContext } from '../simulation.ts';
import { pick } from '../watches/node-calls.ts';

export interface EtcdClient extends Omit<ActorContext, 'history'> {
  readonly keyspace: string;
  /** Defaults to a random node for each call. */
  readonly node?: string;
  /** Defaults to a random one for each call. */
  readonly timeoutMs?: number;
}

/** `fail` promises that nothing was applied. `failure` is set if the keyspace has refused. */
export type Ending<Result> =
  | { readonly type: 'ok'; readonly result: Result }
  | {
      readonly type: 'fail' | 'unknown';
      readonly failure?: Failure | undefined;
      readonly transient?: Failure;
    };

export interface EtcdStream<Init> {
  send(request: Init): void;
  /** The client stops reading for this long. */
  stall(forMs: number): void;
  close(): void;
  /** True once the stream has ended, or its process has. */
  isOver(): boolean;
}

interface Rpc<Init, Response> {
  readonly request: MessageCodec<Init, unknown>;
  readonly response: MessageCodec<never, Response>;
}

const TIMEOUT_MS_MIN = 200;
const TIMEOUT_MS_MAX = 4_000;
/** A client gives up this long after the deadline, as it would on a broken connection. */
const PATIENCE_MS = 500;
/** What any call may get under faults. */
const TRANSIENT: readonly (Failure | undefined)[] = [
  'noLeader',
  'noSpace',
  'stopped',
  'timeout',
  'tooManyRequests',
];

/** Sends one request. For a streaming method, the result is its first response. */
export function callEtcd<Init, Response>(
  client: EtcdClient,
  rpc: Rpc<Init, Response>,
  request: NoInfer<Init>,
): Promise<Ending<Response>> {
  const run = async (
    etcd: InstalledEtcd,
    limit: { deadline: number },
    clock: Clock,
  ): Promise<Response> => {
    const method = must(
      etcd.methods.find((one) => one.method === (rpc as unknown)),
      'The node has the method',
    );
    const call = { ...callOf(client, new AbortController().signal), ...limit };
    const decoded = recode(rpc.request, request) as never;
    const reader = { codec: rpc.response, clock, call };
    if (method.kind !== 'stream') return await receive(await method.run(decoded, call), reader);
    const responses: object[] = [];
    const sink = {
      ready: () => undefined,
      send: (one: object) => void responses.push(one),
      sendLarge: async (one: object) =>
        void responses.push((await receiveLarge(one, reader)) as object),
    };
    const requests = async function* (): AsyncGenerator<never> {
      yield decoded;
    };
    await method.run(requests(), sink, call);
    return recode(rpc.response, must(responses[0], 'The stream has a response'));
  };
  return callNode(client, run, endingOf);
}

export function administer<Result>(
  client: EtcdClient,
  run: (keyspaces: KeyspaceService, limit: { deadline: number }) => Promise<Result>,
): Promise<Ending<Result>> {
  return callNode(
    client,
    ({ keyspaces }, limit) => run(keyspaces, limit),
    (error) => {
      if (!isRejection(error)) throw error;
      const type = error.outcome === 'not-applied' ? 'fail' : 'unknown';
      return { type, failure: failureOf(error.cause) };
    },
  );
}

/** Undefined if the node is down. */
export function openStream<Init, Response>(
  client: EtcdClient,
  rpc: Rpc<Init, Response>,
  onResponse: (response: Response) => void,
): EtcdStream<Init> | undefined {
  const { world, random, scheduler } = client;
  const target = pick(random, world.targets());
  const { etcd: enter, clock } = target.endpoint() ?? {};
  if (enter === undefined || clock === undefined) return undefined;
  const abort = new AbortController();
  const queue: Init[] = [];
  let arrived = Promise.withResolvers<void>();
  let stalled: Promise<void> | undefined;
  let isOver = false;
  const requests = async function* (): AsyncGenerator<never> {
    for (;;) {
      for (const request of queue.splice(0))
        yield await enter(async () => recode(rpc.request, request) as never);
      if (queue.length === 0) await arrived.promise;
      arrived = Promise.withResolvers();
    }
  };
  const sink = {
    ready: () => stalled,
    send: (response: object) => (isOver ? undefined : onResponse(recode(rpc.response, response))),
    sendLarge: async (message: object, call: EtcdCall) => {
      const reader = { codec: rpc.response, clock, call, ready: () => stalled };
      const response = await receiveLarge(message, reader);
      if (!isOver) onResponse(response);
    },
  };
  enter(({ methods }) => {
    const method = methods.find((one) => one.method === (rpc as unknown));
    if (method?.kind !== 'stream') throw new Error('The node has no such stream');
    return method.run(requests(), sink, callOf(client, abort.signal));
  })
    .catch((error: unknown) => {
      const { failure } = endingOf(error);
      if (failure !== undefined) violated(`A stream to ${target.name} ends with ${failure}`);
    })
    .catch((error: unknown) => scheduler.fail(error))
    .finally(() => {
      isOver = true;
    });
  return {
    send: (request) => {
      queue.push(request);
      arrived.resolve();
    },
    stall: (forMs) => {
      stalled ??= sleep(clock, forMs, abort.signal).then(() => {
        stalled = undefined;
      });
    },
    close: () => {
      isOver = true;
      clock.soon(() => abort.abort());
    },
    isOver: () => isOver || target.endpoint()?.clock !== clock,
  };
}

/** The message as its receiver gets it. */
export function recode<Message>(codec: MessageCodec<never, Message>, init: unknown): Message {
  return codec.decode(codec.encode(init as never));
}

function callNode<Result>(
  { world, clock, random, node, timeoutMs: fixedMs }: EtcdClient,
  run: (etcd: InstalledEtcd, limit: { deadline: number }, clock: Clock) => Promise<Result>,
  onError: (error: unknown) => Ending<never>,
): Promise<Ending<Result>> {
  const targets = world.targets().filter(({ name }) => name === (node ?? name));
  const endpoint = pick(random, targets).endpoint();
  if (endpoint?.etcd === undefined) return Promise.resolve({ type: 'fail' });
  const timeoutMs = fixedMs ?? between(random, TIMEOUT_MS_MIN, TIMEOUT_MS_MAX);
  const limit = { deadline: endpoint.clock.now() + timeoutMs };
  const ending = endpoint
    .etcd((etcd) => run(etcd, limit, endpoint.clock))
    .then((result) => ({ type: 'ok', result }) as const, onError);
  return new Promise((resolve, reject) => {
    const timer = clock.after(timeoutMs + PATIENCE_MS, () => resolve({ type: 'unknown' }));
    ending.then(resolve, reject).finally(() => timer.cancel());
  });
}

function callOf({ keyspace }: EtcdClient, signal: AbortSignal): EtcdCall {
  const identity = optionalIdentity();
  const access = { authorize: () => {}, checkToken: undefined, identity };
  return { ...access, keyspace, signal, origin: 'http://node', requiresLeader: false };
}

/** Judges the error that a client would get. */
function endingOf(error: unknown): Exclude<Ending<never>, { type: 'ok' }> {
  if (!(error instanceof EtcdError) && !isRejection(error)) throw error;
  if (error instanceof MatrixError && error.code === 'INTERNAL') return { type: 'unknown' };
  const { failure } = toEtcdError(error);
  if (failure === undefined) throw error;
  if (!TRANSIENT.includes(failure)) return { type: 'fail', failure };
  return { type: failure === 'timeout' ? 'unknown' : 'fail', transient: failure };
}
