// The public gRPC API: adds the KV service, the standard health service and server reflection to
// the grpc-js servers of the client port and the peer port.

import type { ServerHttp2Stream } from 'node:http2';
import type {
  handleBidiStreamingCall,
  handleServerStreamingCall,
  handleUnaryCall,
  Metadata,
  ServerListener,
  ServiceDefinition,
} from '@grpc/grpc-js';
import { status } from '@grpc/grpc-js';
import { ReflectionService } from '@grpc/reflection';
import { HealthImplementation, service as healthService } from 'grpc-health-check';
import type { AccessControl } from '../../../lib/auth/access-control.ts';
import type { Credential } from '../../../lib/auth/credential.ts';
import { must } from '../../../lib/kernel/assert.ts';
import { view } from '../../../lib/kernel/bytes.ts';
import { type Clock, every } from '../../../lib/kernel/clock.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import { KV } from '../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { toServiceError, toServiceOfBytes } from '../../../lib/wire/grpc/grpc.ts';
import type { CallGuard, ServiceHost } from '../../../lib/wire/grpc/grpc-host.ts';
import { allowSmallMessages } from '../../../lib/wire/grpc/grpc-intake.ts';
import { fileDescriptorsOf, type Method } from '../../../lib/wire/protobuf/service.ts';
import type { KvService } from '../../features/kv/kv-service.ts';
import type { AdminService } from '../admin/admin-service.ts';
import { type Account, Admission } from '../admission.ts';
import { authorizedKv } from '../authorized-kv.ts';
import { waitAtMost } from '../failure.ts';
import { assertLimits, type ServerLimits } from '../limits.ts';
import {
  type Backend,
  KV_OPERATIONS,
  type KvOperation,
  mapOperations,
  OPERATIONS,
  type Operation,
} from '../operations.ts';
import { codeOfResult, type Meters, type RequestCode, RequestMetrics } from '../request-metrics.ts';
import { WatchPoller } from '../watch-poller.ts';
import { CallAuthorizer, denialOf } from './call-authorizer.ts';
import { OpenStreams } from './open-streams.ts';
import { kvMessageLimit } from './request-message.ts';
import { UnaryIntake } from './unary-intake.ts';
import { type Rpc, UnaryRunner } from './unary-runner.ts';
import { serveWatch } from './watch-call.ts';

export interface KvServiceOptions {
  readonly kv: KvService;
  readonly admin: AdminService;
  readonly access: AccessControl;
  readonly clock: Clock;
  readonly observer: Observer;
  readonly limits: ServerLimits;
  /** The node's memory budget. Without it, the service creates its own. */
  readonly admission?: Admission;
  /** The node's request counters. Without them, the service creates its own. */
  readonly requests?: RequestMetrics;
}

interface AdmittedCall {
  readonly intake: UnaryIntake;
  readonly credential: Credential;
  readonly account: Account;
  readonly stream: ServerHttp2Stream;
}

/** What the guard and the handlers of the KV service share. */
interface Service extends KvServiceOptions {
  readonly runner: UnaryRunner;
  readonly streams: OpenStreams;
  readonly authorizer: CallAuthorizer;
  readonly meters: Meters;
  /** The metadata of a call is the one object that both its guard and its handler get. */
  readonly intakes: WeakMap<Metadata, AdmittedCall>;
}

type HealthWatch = handleServerStreamingCall<{ readonly service: string }, object>;

type ReflectionHandler = handleBidiStreamingCall<object, object>;

export interface KvServiceHandle {
  /**
   * Reports NOT_SERVING, ends the watches, sends GOAWAY, and waits up to `closeGraceMs` for the
   * calls in flight. The owner of the server closes the server itself.
   */
  close(): Promise<void>;
}

/** The health service polls, because the node does not notify it of changes. */
const HEALTH_INTERVAL_MS = 1000;
/** The empty name means the whole server. */
const HEALTH_NAMES: readonly string[] = ['', KV.typeName];
const DEADLINE_EXCEEDED = { code: status.DEADLINE_EXCEEDED, details: 'Deadline exceeded' };

export function addKvService(server: ServiceHost, options: KvServiceOptions): KvServiceHandle {
  const { clock, limits } = options;
  assertLimits(limits);
  const admission = options.admission ?? new Admission(limits, options);
  const runner = new UnaryRunner(options);
  const streams = new OpenStreams(admission);
  const service: Service = {
    ...options,
    kv: authorizedKv(options),
    runner,
    streams,
    intakes: new WeakMap(),
    meters: (options.requests ?? new RequestMetrics(options.observer.metrics)).of('grpc'),
    authorizer: new CallAuthorizer(options.access),
  };
  const handlers = mapOperations((name) => unary(name, service));
  const watch = watchHandler(service);
  server.addService(kvServiceOfBytes(), { ...handlers, watch }, kvGuard(service));
  addReflection(server, reflectionGuard(service.authorizer));
  const health = addHealth(server);
  let reported: boolean | undefined;
  const report = (isServing: boolean): void => {
    // `setStatus` notifies watchers on every call, but they expect only changes.
    if (isServing === reported) return;
    reported = isServing;
    for (const name of HEALTH_NAMES) health.setStatus(name, isServing ? 'SERVING' : 'NOT_SERVING');
  };
  report(options.admin.health().isReady);
  const timer = every(clock, HEALTH_INTERVAL_MS, () => report(options.admin.health().isReady));
  return {
    close: async () => {
      timer.cancel();
      report(false);
      admission.endWatchers();
      // GOAWAY tells clients which calls were not accepted, so they can retry those elsewhere.
      server.drain(limits.closeGraceMs);
      const finished = Promise.all([runner.settled(), streams.drain()]);
      await waitAtMost(finished, { clock, timeoutMs: limits.closeGraceMs });
    },
  };
}

/** The library keeps every name that was ever watched, so it gets only the known ones. */
function addHealth(server: ServiceHost): HealthImplementation {
  const health = new HealthImplementation();
  health.addToServer({
    addService: (service, handlers) => {
      // Watch is a server stream, which the library's untyped map of handlers does not express.
      const watchKnown = must(handlers['watch'], 'The health service has no Watch') as HealthWatch;
      const watch: HealthWatch = (call) => {
        if (HEALTH_NAMES.includes(call.request.service)) watchKnown(call);
        else call.write({ status: 'SERVICE_UNKNOWN' });
      };
      server.addService(service, { ...handlers, watch });
    },
  });
  return health;
}

function rpcOf(name: KvOperation, backend: Backend): Rpc {
  const method: Method = KV.methods[name];
  const { isWrite, run }: Operation = OPERATIONS[name];
  const decodeAndRun: Rpc['run'] = (bytes, context) =>
    run(backend, method.request.decodeRequest(bytes), context);
  return { method, isWrite, run: decodeAndRun };
}

/** The handlers also encode their responses, because the budget needs the encoded size. */
function kvServiceOfBytes(): ServiceDefinition {
  const methods = Object.entries(toServiceOfBytes(KV));
  return Object.fromEntries(
    methods.map(([name, method]) => [name, { ...method, responseSerialize: view }]),
  );
}

function kvGuard({ authorizer, streams, intakes, limits, meters }: Service): CallGuard {
  const service = kvServiceOfBytes();
  const names = [...KV_OPERATIONS, 'watch'] as const;
  const rules = { limit: kvMessageLimit(limits), statusOf: toServiceError };
  const nameByPath = new Map(names.map((name) => [service[name]?.path, name]));
  return (call) => {
    const name = must(nameByPath.get(call.path), 'A guard runs only for its own service');
    const meter = meters[name];
    const admit = (credential: Credential): ServerListener | undefined => {
      const account = streams.add(call.stream)?.ofUser(credential.user);
      const intake = account && UnaryIntake.admit(call, { account, meter, ...rules });
      if (account === undefined || intake === undefined) return undefined;
      return {
        onReceiveMetadata: (metadata, next) => {
          intakes.set(metadata, { intake, credential, account, stream: call.stream });
          next(metadata);
        },
        onReceiveMessage: (message, next) => intake.onMessage(message, next),
        onCancel: () => intake.release(),
      };
    };
    return authorizer.guard(call, {
      requirement: name === 'watch' ? 'read' : OPERATIONS[name].permission,
      admit,
      onDenied: ({ code }) => meter.rejected(code),
    });
  };
}

/** Reflection is a stream, so each of its requests is authorized again. */
function reflectionGuard(authorizer: CallAuthorizer): CallGuard {
  const requirement = 'authenticated';
  return (call) =>
    authorizer.guard(call, {
      requirement,
      admit: (credential) => {
        allowSmallMessages(call);
        return {
          onReceiveMessage: (message, next) => {
            if (denialOf(call, { credential, requirement }) === undefined) next(message);
          },
        };
      },
    });
}

function unary(name: KvOperation, service: Service): handleUnaryCall<Uint8Array, Uint8Array> {
  const { meters, runner, intakes, clock } = service;
  const [rpc, meter] = [rpcOf(name, service), meters[name]];
  return (call, respond) => {
    const { intake, credential } = intakes.get(call.metadata) ?? {};
    // grpc-js reports the deadline in wall-clock time, or as Infinity. Its timer can fire late.
    const timeoutMs = Number(call.getDeadline()) - clock.wallNow();
    const ticket = timeoutMs > 0 ? intake?.takeTicket() : undefined;
    if (intake === undefined || credential === undefined || ticket === undefined) {
      intake?.release(timeoutMs > 0 ? 'CANCELLED' : 'TIMEOUT');
      respond(DEADLINE_EXCEEDED);
      return;
    }
    const abort = new AbortController();
    const giveUp = (): void => abort.abort();
    const end: typeof respond = (error, response) => {
      // grpc-js emits `cancelled` after every call, and each abort builds an error with a stack.
      call.off('cancelled', giveUp);
      respond(error, response);
    };
    const startedAt = clock.now();
    const measure = (code: RequestCode, sentBytes: number): void => {
      const receivedBytes = call.request.length;
      meter.finished({ code, elapsedMs: clock.now() - startedAt, receivedBytes, sentBytes });
    };
    call.on('cancelled', giveUp);
    runner.run(rpc, {
      request: call.request,
      credential,
      ticket,
      timeoutMs,
      abort,
      respond: (response) => {
        const bytes = rpc.method.response.encode(response);
        intake.countResponse(bytes.length);
        end(null, bytes);
        measure(codeOfResult(response), bytes.length);
      },
      fail: (failure) => {
        end(toServiceError(failure));
        measure(failure.code, failure.text.length);
      },
    });
  };
}

function watchHandler(service: Service): handleServerStreamingCall<Uint8Array, Uint8Array> {
  const { kv, intakes, clock, observer, limits, meters } = service;
  const poller = new WatchPoller(kv, observer.metrics);
  const ports = { clock, observer, limits, poller, meter: meters.watch };
  return (call) => {
    const admitted = intakes.get(call.metadata);
    const ticket = admitted?.intake.takeTicket();
    if (admitted === undefined || ticket === undefined) call.emit('error', DEADLINE_EXCEEDED);
    else void serveWatch({ ...admitted, call, ticket }, ports);
  };
}

/**
 * Describes the KV and health services to tools such as grpcurl. The peer protocol is internal and
 * is not listed.
 */
function addReflection(server: ServiceHost, guard: CallGuard): void {
  const kv = fileDescriptorsOf(KV.file);
  const health = Object.values(healthService).flatMap((method) => [
    ...method.requestType.fileDescriptorProtos,
    ...method.responseType.fileDescriptorProtos,
  ]);
  const described = {
    format: 'Protocol Buffer 3 DescriptorProto',
    type: {},
  } as const;
  const fileDescriptorProtos = [...kv, ...health];
  new ReflectionService({ files: { ...described, fileDescriptorProtos } }).addToServer({
    addService: (service, handlers) => {
      // The only method is a bidirectional stream, which the untyped map does not express.
      const reflect = must(handlers['ServerReflectionInfo'], 'Reflection has no handler');
      const paced = withBackpressure(reflect as ReflectionHandler);
      server.addService(service, { ServerReflectionInfo: paced }, guard);
    },
  });
}

/** The library would queue responses without limit for a client that does not read them. */
function withBackpressure(reflect: ReflectionHandler): ReflectionHandler {
  return (call) => {
    reflect(call);
    call.on('data', () => {
      if (call.writableNeedDrain) call.pause();
    });
    call.on('drain', () => call.resume());
  };
}
