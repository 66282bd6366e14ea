// The public gRPC API: adds the services of the features, the standard health service and server
// reflection to the node's gRPC server.

import type { AccessControl } from '../../../lib/auth/access-control.ts';
import type { Credential } from '../../../lib/auth/credential.ts';
import type { Call } from '../../../lib/grpc-server/call.ts';
import type { GrpcServer } from '../../../lib/grpc-server/server.ts';
import { OK } from '../../../lib/grpc-server/status.ts';
import { every, waitAtMost } from '../../../lib/kernel/clock.ts';
import { Health } from '../../../lib/wire/gen/grpc/health/v1/health_pb.ts';
import { ServerReflection } from '../../../lib/wire/gen/grpc/reflection/v1/reflection_pb.ts';
import { withPrefix } from '../../../lib/wire/grpc/call-messages.ts';
import type { Service } from '../../../lib/wire/protobuf/service.ts';
import type { FeatureApi, ServerContext } from '../feature-api.ts';
import { authorizeCall } from './admitted-call.ts';
import { HealthService } from './health-service.ts';
import type { Reflector } from './reflection.ts';
import { readSmallRequests } from './small-requests.ts';

export interface PublicServices {
  /**
   * Reports NOT_SERVING, ends all watches, and waits up to `closeGraceMs` for the calls in flight.
   * A GOAWAY tells clients which calls were not accepted, so they can retry those elsewhere. The
   * server stays open, because peers still use it.
   */
  close(): Promise<void>;
}

interface Offer {
  readonly apis: readonly FeatureApi[];
  readonly isReady: () => boolean;
}

/** The health service polls, because the node does not notify it of changes. */
const HEALTH_INTERVAL_MS = 1000;
/** Older tools know only v1alpha, which has the same messages. */
const REFLECTION_SERVICES = [ServerReflection.typeName, 'grpc.reflection.v1alpha.ServerReflection'];

export function addPublicServices(
  server: GrpcServer,
  { clock, limits, access, admission }: ServerContext,
  { apis, isReady }: Offer,
): PublicServices {
  for (const { grpc } of apis) grpc?.addMethods(server);
  const listed = servicesOf(apis.filter(({ isForeign }) => !isForeign));
  addReflection(server, access, [...listed, Health]);
  const health = new HealthService(listed.map(({ typeName }) => typeName));
  health.addTo(server);
  health.report(isReady());
  const timer = every(clock, HEALTH_INTERVAL_MS, () => health.report(isReady()));
  return {
    close: () => {
      timer.cancel();
      health.report(false);
      admission.endWatchers();
      const names = new Set(servicesOf(apis).map(({ typeName }) => typeName));
      return waitAtMost(server.finish(names), { clock, timeoutMs: limits.closeGraceMs });
    },
  };
}

function servicesOf(apis: readonly FeatureApi[]): readonly Service[] {
  return apis.flatMap(({ grpc }) => grpc?.services ?? []);
}

function addReflection(
  server: GrpcServer,
  access: AccessControl,
  listed: readonly Service[],
): void {
  const { name, request: codec, response } = ServerReflection.methods.serverReflectionInfo;
  const requirement = 'authenticated';
  let loaded: Promise<Reflector> | undefined;
  const serve = (call: Call, credential: Credential): void => {
    loaded ??= import('./reflection.ts').then(({ reflectionOf }) => reflectionOf(listed));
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
