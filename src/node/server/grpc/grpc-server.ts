// The gRPC server: adds the public KV service, the standard health service and server reflection to
// the grpc-js servers of both ports, the one for users and the one for nodes.

import type { Server, ServerUnaryCall, sendUnaryData } from '@grpc/grpc-js';
import { Metadata } from '@grpc/grpc-js';
import { ReflectionService } from '@grpc/reflection';
import { HealthImplementation, service as healthService } from 'grpc-health-check';
import type { Clock } from '../../../kernel/clock.ts';
import { every } from '../../../kernel/clock.ts';
import type { Observer } from '../../../kernel/observer.ts';
import { KV } from '../../../wire/gen/matrixkv/v1/kv_pb.ts';
import { toServiceOfBytes } from '../../../wire/grpc.ts';
import type { MessageCodec } from '../../../wire/message-codec.ts';
import { fileDescriptorsOf } from '../../../wire/service.ts';
import { ERROR_TRAILER, toStatus } from '../../../wire/status.ts';
import type { AdminService, CallContext, KvService } from '../../routing/services.ts';
import { Admission } from '../admission.ts';
import { toFailure, withinDeadline } from '../failure.ts';
import type { ServerLimits } from '../limits.ts';
import { assertLimits } from '../limits.ts';
import { GrpcKv } from './grpc-kv.ts';

export interface KvServiceOptions {
  readonly kv: KvService;
  readonly admin: AdminService;
  readonly clock: Clock;
  readonly observer: Observer;
  readonly limits: ServerLimits;
}

/** One server, or several that serve the same. */
type ServiceHost = Pick<Server, 'addService'>;

export interface KvServiceHandle {
  /**
   * Says NOT_SERVING from now on, and waits a bounded time for the calls that are being answered.
   * The server itself is closed by its owner.
   */
  close(): Promise<void>;
}

/** How often the health service looks; it has no other way to learn of a change. */
const HEALTH_INTERVAL_MS = 1000;

export function addKvService(server: ServiceHost, options: KvServiceOptions): KvServiceHandle {
  const { clock, limits } = options;
  assertLimits(limits);
  const kv = new GrpcKv(options);
  const service: RunningService = {
    ...options,
    admission: new Admission(limits),
    answering: new Set(),
  };
  server.addService(toServiceOfBytes(KV), {
    get: unary(service, {
      method: KV.methods.get,
      isWrite: false,
      run: (request, context) => kv.get(request, context),
    }),
    put: unary(service, {
      method: KV.methods.put,
      isWrite: true,
      run: (request, context) => kv.put(request, context),
    }),
    delete: unary(service, {
      method: KV.methods.delete,
      isWrite: true,
      run: (request, context) => kv.delete(request, context),
    }),
    batch: unary(service, {
      method: KV.methods.batch,
      isWrite: true,
      run: (request, context) => kv.batch(request, context),
    }),
    count: unary(service, {
      method: KV.methods.count,
      isWrite: false,
      run: (request, context) => kv.count(request, context),
    }),
    scan: unary(service, {
      method: KV.methods.scan,
      isWrite: false,
      run: (request, context) => kv.scan(request, context),
    }),
  });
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
      await settleWithin(limits.closeGraceMs, { clock, work: service.answering });
    },
  };
}

interface RunningService extends KvServiceOptions {
  readonly admission: Admission;
  /** Calls on their way; none of these promises is ever rejected. */
  readonly answering: Set<Promise<void>>;
}

async function settleWithin(
  timeoutMs: number,
  { clock, work }: { readonly clock: Clock; readonly work: Iterable<Promise<void>> },
): Promise<void> {
  const late = Promise.withResolvers<void>();
  const timer = clock.after(timeoutMs, late.resolve);
  await Promise.race([Promise.all(work), late.promise]);
  timer.cancel();
}

interface Rpc<Request> {
  readonly method: { readonly name: string; readonly request: MessageCodec<never, Request> };
  readonly isWrite: boolean;
  run(request: Request, context: CallContext): Promise<object>;
}

type UnaryHandler = (
  call: ServerUnaryCall<Uint8Array, object>,
  answer: sendUnaryData<object>,
) => void;

function unary<Request>(service: RunningService, rpc: Rpc<Request>): UnaryHandler {
  return (call, answer) => {
    const fail = (error: unknown): void => {
      const { clock, observer } = service;
      const failure = toFailure(error, { clock, observer, route: `gRPC ${rpc.method.name}` });
      const { code, details, trailer } = toStatus(failure);
      const metadata = new Metadata();
      if (trailer !== undefined) metadata.set(ERROR_TRAILER, Buffer.from(trailer));
      answer({ code, details, metadata });
    };
    const answered = perform({ service, rpc, call })
      .then((response) => answer(null, response), fail)
      .finally(() => service.answering.delete(answered));
    service.answering.add(answered);
  };
}

interface Performed<Request> {
  readonly service: RunningService;
  readonly rpc: Rpc<Request>;
  readonly call: ServerUnaryCall<Uint8Array, object>;
}

async function perform<Request>({ service, rpc, call }: Performed<Request>): Promise<object> {
  const { clock, admission } = service;
  // gRPC has read the message already; it counts until it is answered.
  const ticket = admission.enter(call.request.length);
  const abort = new AbortController();
  const giveUp = (): void => abort.abort();
  call.on('cancelled', giveUp);
  try {
    const request = rpc.method.request.decode(call.request);
    const timeoutMs = timeoutOf(service, call.getDeadline());
    const context = { deadline: clock.now() + timeoutMs, signal: abort.signal };
    return await withinDeadline(rpc.run(request, context), {
      clock,
      timeoutMs,
      outcome: rpc.isWrite ? 'unknown' : 'not-applied',
      giveUp,
    });
  } finally {
    // gRPC says so at the end of every call, and each abort makes an error with its stack.
    call.off('cancelled', giveUp);
    ticket.release();
  }
}

/** gRPC gives wall-clock time, or Infinity when the client named no deadline. */
function timeoutOf({ clock, limits }: RunningService, deadline: Date | number): number {
  const at = Number(deadline);
  if (!Number.isFinite(at)) return limits.timeoutDefaultMs;
  return Math.max(0, Math.min(at - clock.wallNow(), limits.timeoutMaxMs));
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
