// The gRPC server: adds the public KV service, the standard health service and server reflection to
// the grpc-js servers of both ports, the one for users and the one for nodes. Well-formed calls of
// the KV service never reach grpc-js: `plain-call.ts` gives them to the `UnaryRunner` at once.

import type { handleUnaryCall, Server } from '@grpc/grpc-js';
import { ReflectionService } from '@grpc/reflection';
import { HealthImplementation, service as healthService } from 'grpc-health-check';
import type { Clock } from '../../../kernel/clock.ts';
import { every } from '../../../kernel/clock.ts';
import type { Observer } from '../../../kernel/observer.ts';
import { KV } from '../../../wire/gen/matrixkv/v1/kv_pb.ts';
import { toMethodDefinition, toServiceError, toServiceOfBytes } from '../../../wire/grpc/grpc.ts';
import type { NewCall } from '../../../wire/grpc/server-ports.ts';
import type { MessageCodec } from '../../../wire/protobuf/message-codec.ts';
import { fileDescriptorsOf, type Method } from '../../../wire/protobuf/service.ts';
import type { AdminService, CallContext, KvService } from '../../routing/services.ts';
import { Admission } from '../admission.ts';
import type { ServerLimits } from '../limits.ts';
import { assertLimits } from '../limits.ts';
import { GrpcKv } from './grpc-kv.ts';
import { OpenStreams } from './open-streams.ts';
import { takeCall } from './plain-call.ts';
import { type Rpc, UnaryRunner } from './unary-runner.ts';

export interface KvServiceOptions {
  readonly kv: KvService;
  readonly admin: AdminService;
  readonly clock: Clock;
  readonly observer: Observer;
  readonly limits: ServerLimits;
  /** The node's budget. A server that stands alone has one of its own. */
  readonly admission?: Admission;
}

/** One server, or several that serve the same. */
interface ServiceHost extends Pick<Server, 'addService'> {
  /** Without it grpc-js reads every call. */
  interceptCalls?(intercept: (call: NewCall) => void): void;
}

export interface KvServiceHandle {
  /**
   * Says NOT_SERVING from now on, sends clients away, and waits a bounded time for the calls that
   * are being answered. The server itself is closed by its owner.
   */
  close(): Promise<void>;
}

/** How often the health service looks; it has no other way to learn of a change. */
const HEALTH_INTERVAL_MS = 1000;

export function addKvService(server: ServiceHost, options: KvServiceOptions): KvServiceHandle {
  const { clock, limits } = options;
  assertLimits(limits);
  const admission = options.admission ?? new Admission(limits, options);
  const runner = new UnaryRunner(options);
  const named = Object.entries(rpcsOf(new GrpcKv(options)));
  const handlers = named.map(([name, rpc]) => [name, unary(rpc, { runner, admission })]);
  server.addService(toServiceOfBytes(KV), Object.fromEntries(handlers));
  const rpcs = new Map(named.map(([, rpc]) => [toMethodDefinition(KV, rpc.method).path, rpc]));
  const streams = new OpenStreams(admission);
  const service = { clock, limits, runner, rpcs, streams };
  server.interceptCalls?.((call) => takeCall(call, service));
  addReflection(server);
  const health = new HealthImplementation();
  health.addToServer(server);
  let said: boolean | undefined;
  const say = (isServing: boolean): void => {
    // Who watches is told each time that a status is set, and wants to hear of changes only.
    if (isServing === said) return;
    said = isServing;
    const status = isServing ? 'SERVING' : 'NOT_SERVING';
    // The empty name stands for the server as a whole.
    for (const name of ['', KV.typeName]) health.setStatus(name, status);
  };
  say(options.admin.health().isReady);
  const timer = every(clock, HEALTH_INTERVAL_MS, () => say(options.admin.health().isReady));
  return {
    close: async () => {
      timer.cancel();
      say(false);
      const late = Promise.withResolvers<void>();
      const grace = clock.after(limits.closeGraceMs, late.resolve);
      await Promise.race([Promise.all([runner.settled(), streams.drain()]), late.promise]);
      grace.cancel();
    },
  };
}

function rpcsOf(kv: GrpcKv): Record<keyof typeof KV.methods, Rpc> {
  const { get, put, delete: remove, batch, count, scan } = KV.methods;
  return {
    get: rpcOf(get, 'read', (request, context) => kv.get(request, context)),
    put: rpcOf(put, 'write', (request, context) => kv.put(request, context)),
    delete: rpcOf(remove, 'write', (request, context) => kv.delete(request, context)),
    batch: rpcOf(batch, 'write', (request, context) => kv.batch(request, context)),
    count: rpcOf(count, 'read', (request, context) => kv.count(request, context)),
    scan: rpcOf(scan, 'read', (request, context) => kv.scan(request, context)),
  };
}

function rpcOf<Request>(
  method: Method & { readonly request: MessageCodec<never, Request> },
  kind: 'read' | 'write',
  run: (request: Request, context: CallContext) => Promise<object>,
): Rpc {
  const codec: MessageCodec<never, Request> = method.request;
  return {
    method,
    isWrite: kind === 'write',
    run: (bytes, context) => run(codec.decodeRequest(bytes), context),
  };
}

/** For a host that cannot intercept calls: grpc-js reads them, and only then are they counted. */
function unary(
  rpc: Rpc,
  { runner, admission }: { readonly runner: UnaryRunner; readonly admission: Admission },
): handleUnaryCall<Uint8Array, object> {
  return (call, answer) => {
    const abort = new AbortController();
    const giveUp = (): void => abort.abort();
    const end: typeof answer = (error, response) => {
      // gRPC says so at the end of every call, and each abort makes an error with its stack.
      call.off('cancelled', giveUp);
      answer(error, response);
    };
    call.on('cancelled', giveUp);
    runner.run(rpc, {
      request: call.request,
      admit: () => admission.enter(call.request.length),
      // gRPC gives wall-clock time, or Infinity.
      timeoutMs: Number(call.getDeadline()) - admission.clock.wallNow(),
      abort,
      answer: (response) => end(null, response),
      fail: (failure) => end(toServiceError(failure)),
    });
  };
}

/**
 * Tells tools like grpcurl the KV and health services; what peers speak is nobody else's business.
 */
function addReflection(server: ServiceHost): void {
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
  new ReflectionService({ files: { ...described, fileDescriptorProtos } }).addToServer(server);
}
