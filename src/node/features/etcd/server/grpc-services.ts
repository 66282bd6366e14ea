// Adds etcd's services to the gRPC servers. Their guards serve the calls through the interceptor
// interface of grpc-js, so that no call pays for the Node stream that a handler would get.

import type { Http2Session } from 'node:http2';
import type { MethodDefinition, ServerListener } from '@grpc/grpc-js';
import {
  DEFAULT_REQUEST_LIMITS,
  HIGHEST_REQUEST_LIMITS,
} from '../../../../lib/api/keyspace/request-limits.ts';
import type { CertificateState } from '../../../../lib/auth/access-control.ts';
import type { Credential } from '../../../../lib/auth/credential.ts';
import { TOKEN_LENGTH_MAX } from '../../../../lib/kernel/bearer-token.ts';
import { view } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { CallGuard, NewCall, ServiceHost } from '../../../../lib/wire/grpc/grpc-host.ts';
import type { Account, Admission } from '../../../server/admission.ts';
import { waitAtMost } from '../../../server/failure.ts';
import { discardRequest, whenVerified } from '../../../server/grpc/call-authorizer.ts';
import { OpenStreams } from '../../../server/grpc/open-streams.ts';
import type { MessageLimit } from '../../../server/grpc/request-message.ts';
import { UnaryRunner, type UnaryRunnerOptions } from '../../../server/grpc/unary-runner.ts';
import type { RequestMetrics } from '../../../server/request-metrics.ts';
import { notImplemented } from '../api/cluster-calls.ts';
import { MISSING_METHODS } from '../api/methods.ts';
import type { EtcdMethod } from '../etcd-call.ts';
import { EtcdError } from '../etcd-error.ts';
import { closeBeforeOutdated, endingWhenOutdated, refuseOutdated } from './grpc-reconnect.ts';
import type { SinkQueue } from './grpc-sink.ts';
import { statusOf } from './grpc-status.ts';
import { serveStream } from './grpc-stream.ts';
import { serveUnary } from './grpc-unary.ts';
import { CallOpener, type CallOpenerOptions, type OpenedCall, rejectExposed } from './open-call.ts';
import { operationOf, requestCodeOf } from './request-meters.ts';

export interface EtcdServicesOptions extends CallOpenerOptions, UnaryRunnerOptions {
  readonly methods: readonly EtcdMethod[];
  readonly admission: Admission;
  readonly requests: RequestMetrics;
}

/** What the guards of all methods share. */
interface Services extends EtcdServicesOptions {
  readonly opener: CallOpener;
  readonly runner: UnaryRunner;
  readonly streams: OpenStreams;
  readonly sinkQueues: WeakMap<Account, SinkQueue>;
  /** The connections whose limit on concurrent streams has been raised. */
  readonly widened: WeakSet<Http2Session>;
}

/** Enough for `Authenticate`, which carries a token and a user name. */
const PUBLIC_REQUEST_BYTES_MAX = TOKEN_LENGTH_MAX + 1024;

/** `close` ends the streams, and waits up to `closeGraceMs` for the calls in flight. */
export function addEtcdServices(
  server: ServiceHost,
  options: EtcdServicesOptions,
): { close(): Promise<void> } {
  const { clock, limits, admission } = options;
  const runner = new UnaryRunner(options);
  const streams = new OpenStreams(admission);
  const opener = new CallOpener(options);
  const services: Services = {
    ...options,
    opener,
    runner,
    streams,
    sinkQueues: new WeakMap(),
    widened: new WeakSet(),
  };
  server.onSession((session) => {
    const outdatedAt = opener.outdatedAtOf(session.socket);
    if (outdatedAt !== undefined) closeBeforeOutdated(session, { clock, outdatedAt });
  });
  const add = (path: string, guard: CallGuard): void =>
    server.addService({ method: definitionOf(path) }, {}, guard);
  for (const one of options.methods)
    add(`/${one.service}/${one.method.name}`, guardOf(one, services));
  for (const [service, paths] of Object.entries(MISSING_METHODS)) {
    for (const name of Object.keys(paths))
      add(`/${service}/${name}`, (call) => {
        options.requests.of('grpc')[operationOf(name)].rejected('UNSUPPORTED');
        return deny(call, notImplemented(name));
      });
  }
  return {
    close: async () => {
      admission.endWatchers();
      const finished = Promise.all([runner.settled(), streams.drain()]);
      await waitAtMost(finished, { clock, timeoutMs: limits.closeGraceMs });
    },
  };
}

/** The stream flags do not matter: grpc-js uses them to select a handler, and none ever runs. */
function definitionOf(path: string): MethodDefinition<Uint8Array, Uint8Array> {
  return {
    path,
    requestStream: false,
    responseStream: false,
    requestSerialize: view,
    requestDeserialize: (bytes) => bytes,
    responseSerialize: view,
    responseDeserialize: (bytes) => bytes,
  };
}

function guardOf(method: EtcdMethod, services: Services): CallGuard {
  const { opener, streams, requests } = services;
  const meter = requests.of('grpc')[operationOf(method.method.name)];
  const admit = (call: NewCall, opened: OpenedCall, credential: Credential): ServerListener => {
    const own = streams.add(call.stream);
    if (own === undefined) return discardRequest(call);
    const isUser = !method.isPublic || credential.mayUseKeyspace(opened.keyspace);
    if (isUser) widen(call, services);
    const account = isUser ? own.of(opened.keyspace) : own.anonymous;
    const limit = limitOf(method, opened.keyspace);
    return method.kind === 'stream'
      ? serveStream(call, { method, opened, account, limit, meter, ports: services })
      : serveUnary(call, { method, opened, account, limit, credential, meter, ports: services });
  };
  return (call) => {
    const { headers } = call;
    // A destroyed stream has no session, and a destroyed session has no socket.
    const socket = call.stream.session?.socket;
    if (socket === undefined) return discardRequest(call);
    const stateOf = (): CertificateState => opener.certificateStateOf(socket, headers);
    if (refuseOutdated(call, stateOf())) return discardRequest(call);
    const credential = opener.credentialOf(socket, headers);
    const decide = (): ServerListener => {
      let opened: OpenedCall;
      try {
        opened = opener.open({ socket, headers, credential });
        if (method.isPublic) rejectExposed(credential);
        else opened.authorize();
      } catch (error) {
        if (!(error instanceof MatrixError || error instanceof EtcdError)) throw error;
        meter.rejected(requestCodeOf(error));
        return deny(call, error);
      }
      if (method.kind === 'stream') opened = endingWhenOutdated(call, { opened, stateOf });
      return admit(call, opened, credential);
    };
    return whenVerified(call, { credential, decide });
  };
}

function limitOf({ lookUpRequestBytes }: EtcdMethod, keyspace: string): MessageLimit {
  if (lookUpRequestBytes === undefined) return { bytesMax: PUBLIC_REQUEST_BYTES_MAX, tooLarge };
  const ceilingBytes = HIGHEST_REQUEST_LIMITS.maxRequestBytes;
  const raised = { ceilingBytes, lookUp: () => lookUpRequestBytes(keyspace) };
  return { bytesMax: DEFAULT_REQUEST_LIMITS.maxRequestBytes, tooLarge, raised };
}

function tooLarge(bytes: number): MatrixError {
  return new MatrixError('TOO_LARGE', `A request of ${bytes} bytes is too large`);
}

function deny(call: NewCall, error: EtcdError | MatrixError): ServerListener {
  call.call.sendStatus(statusOf(error));
  return discardRequest(call);
}

/**
 * etcd does not limit the streams of a connection, and a client whose watches took them all would
 * queue its other calls forever. The memory budget limits them instead.
 */
function widen({ stream: { session } }: NewCall, { widened, limits }: Services): void {
  if (session === undefined || session.destroyed || widened.has(session)) return;
  widened.add(session);
  session.settings({ maxConcurrentStreams: limits.watchersMax + limits.requestsInFlightMax });
}
