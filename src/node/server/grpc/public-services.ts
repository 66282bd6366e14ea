// The public gRPC API: adds the KV service, the standard health service and server reflection to
// the node's gRPC server.

import type { AccessControl } from '../../../lib/auth/access-control.ts';
import type { Credential } from '../../../lib/auth/credential.ts';
import type { Requirement } from '../../../lib/auth/policy.ts';
import type { Call } from '../../../lib/grpc-server/call.ts';
import { PREFIX_BYTES } from '../../../lib/grpc-server/message-queue.ts';
import type { GrpcServer } from '../../../lib/grpc-server/server.ts';
import { OK } from '../../../lib/grpc-server/status.ts';
import { type Clock, every } from '../../../lib/kernel/clock.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import { Health } from '../../../lib/wire/gen/grpc/health/v1/health_pb.ts';
import { ServerReflection } from '../../../lib/wire/gen/grpc/reflection/v1/reflection_pb.ts';
import { KV } from '../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { toCallStatus, withPrefix } from '../../../lib/wire/grpc/call-messages.ts';
import type { Method } from '../../../lib/wire/protobuf/service.ts';
import type { KvService } from '../../features/kv/kv-service.ts';
import type { AdminService } from '../admin/admin-service.ts';
import { Admission } from '../admission.ts';
import { authorizedKv } from '../authorized-kv.ts';
import { toFailure } from '../failure.ts';
import { assertLimits, type ServerLimits } from '../limits.ts';
import { KV_OPERATIONS, type KvOperation, OPERATIONS, type Operation } from '../operations.ts';
import { RequestMetrics } from '../request-metrics.ts';
import { socketAccounts } from '../socket-accounts.ts';
import { WatchPoller } from '../watch-poller.ts';
import type { AdmittedCall } from './admitted-call.ts';
import { authorizeCall, type CallRule } from './call-authorizer.ts';
import { HealthService } from './health-service.ts';
import { kvMessageLimit } from './message-limit.ts';
import type { Reflector } from './reflection.ts';
import { finishCalls, type ServiceHandle } from './service-handle.ts';
import { receiveRequest } from './single-request.ts';
import { readSmallRequests } from './small-requests.ts';
import { type UnaryCall, UnaryCalls } from './unary-call.ts';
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

type Serve = (admitted: AdmittedCall, credential: Credential) => void;

/** The health service polls, because the node does not notify it of changes. */
const HEALTH_INTERVAL_MS = 1000;
/** Older tools know only v1alpha, which has the same messages. */
const REFLECTION_SERVICES = [ServerReflection.typeName, 'grpc.reflection.v1alpha.ServerReflection'];

/** Closing the handle reports NOT_SERVING, ends all watches, and waits for the calls in flight. */
export function addKvService(server: GrpcServer, options: KvServiceOptions): ServiceHandle {
  const { admin, access, clock, limits } = options;
  assertLimits(limits);
  const admission = options.admission ?? new Admission(limits, options);
  addKvMethods(server, { ...options, admission });
  addReflection(server, access);
  const health = new HealthService([KV.typeName]);
  health.addTo(server);
  health.report(admin.health().isReady);
  const timer = every(clock, HEALTH_INTERVAL_MS, () => health.report(admin.health().isReady));
  return {
    close: () => {
      timer.cancel();
      health.report(false);
      admission.endWatchers();
      return finishCalls(server, [KV.typeName], options);
    },
  };
}

function addKvMethods(
  server: GrpcServer,
  options: KvServiceOptions & { readonly admission: Admission },
): void {
  const { access, clock, observer, limits } = options;
  const backend = { kv: authorizedKv(options), limits };
  const meters = (options.requests ?? new RequestMetrics(observer.metrics)).of('grpc');
  const accountOf = socketAccounts(options.admission);
  const limit = kvMessageLimit(limits);
  const add = (name: KvOperation | 'watch', requirement: Requirement, serve: Serve): void => {
    const [method, meter] = [KV.methods[name].name, meters[name]];
    const explain: AdmittedCall['explain'] = (error) => {
      const failure = toFailure(error, { clock, observer, route: `gRPC ${method}` });
      return { status: toCallStatus(failure), code: failure.code };
    };
    const rule: CallRule = {
      access,
      requirement,
      serve: (call, credential) => {
        const account = accountOf(call.connection.socket).ofUser(credential.user);
        serve({ call, account, limit, meter, explain }, credential);
      },
      onDenied: ({ code }) => meter.rejected(code),
    };
    server.addMethod(KV.typeName, method, (call) => authorizeCall(call, rule));
  };
  const unaryCalls = new UnaryCalls(options);
  for (const name of KV_OPERATIONS) {
    const method: Method = KV.methods[name];
    const { isWrite, permission, run: perform }: Operation = OPERATIONS[name];
    const run: UnaryCall['run'] = (bytes, context) =>
      perform(backend, method.request.decodeRequest(bytes), context);
    // The metrics of native calls count a message without its prefix.
    const send: UnaryCall['send'] = (result, { writer }) =>
      Math.max(0, writer.write(method.response, result) - PREFIX_BYTES);
    add(name, permission, (admitted, credential) =>
      unaryCalls.serve({ credential, isWrite, run, send, ...admitted }),
    );
  }
  const ports = { clock, observer, limits, poller: new WatchPoller(backend.kv, observer.metrics) };
  add('watch', 'read', (admitted, credential) =>
    receiveRequest(admitted, (request, allocation) => {
      void serveWatch({ ...admitted, request, credential, allocation }, ports);
    }),
  );
}

/** Reflection lists only the KV and health services, because the peer protocol is internal. */
function addReflection(server: GrpcServer, access: AccessControl): void {
  const { name, request: codec, response } = ServerReflection.methods.serverReflectionInfo;
  const requirement = 'authenticated';
  let loaded: Promise<Reflector> | undefined;
  const serve = (call: Call, credential: Credential): void => {
    loaded ??= import('./reflection.ts').then(({ reflectionOf }) => reflectionOf([KV, Health]));
    void loaded.then((reflect) =>
      readSmallRequests(call, {
        codec,
        onRequest: (request) => {
          // The credential can be revoked while the stream is open.
          credential.authorize(requirement, call.path);
          call.write(withPrefix(response, reflect(request)));
        },
        onEnd: () => call.end(OK),
      }),
    );
  };
  for (const service of REFLECTION_SERVICES)
    server.addMethod(service, name, (call) => authorizeCall(call, { access, requirement, serve }));
}
