// All that the servers and a feature know of each other (ADR 0059). A feature offers a
// `FeatureApi`, and its handlers use the `ServerContext`. `wiring/feature-apis.ts` lists the APIs.

import type { AccessControl } from '../../lib/auth/access-control.ts';
import type { GrpcServer } from '../../lib/grpc-server/server.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import type { Observer } from '../../lib/kernel/observer.ts';
import type { Service } from '../../lib/wire/protobuf/service.ts';
import type { Admission } from './admission.ts';
import type { ServerLimits } from './limits.ts';
import type { RequestMetrics } from './request-metrics.ts';
import type { Route } from './routes/route.ts';

export interface FeatureApi {
  readonly routes: readonly Route[];
  readonly grpc?: {
    /** A shutdown waits for their calls. */
    readonly services: readonly Service[];
    addMethods(server: GrpcServer): void;
  };
  /**
   * Marks the API of another product. The list at `/`, gRPC's reflection and its health service
   * omit it, and its routes replace those with the same method and path.
   */
  readonly isForeign?: true;
}

/** What all protocols and APIs of a node share. */
export interface ServerContext {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly limits: ServerLimits;
  readonly access: AccessControl;
  /** The memory budget for requests and responses. */
  readonly admission: Admission;
  readonly requests: RequestMetrics;
}
