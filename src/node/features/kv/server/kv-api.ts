// What the key-value store offers over HTTP and gRPC. `client-stream.ts` serves the client library.

import { KV } from '../../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import type { FeatureApi, ServerContext } from '../../../server/feature-api.ts';
import type { KvService } from '../kv-service.ts';
import { authorizedKv } from './authorized-kv.ts';
import { batchRoutes, updateRoutes } from './batch-routes.ts';
import { compatRoutes } from './compat-routes.ts';
import { addKvMethods } from './grpc-services.ts';
import { inspectionRoutes } from './inspection-routes.ts';
import { kvRoutes } from './kv-routes.ts';
import { leaseRoutes } from './lease-routes.ts';
import { readRoutes } from './read-routes.ts';
import { assertLimits } from './request-limits.ts';
import { scanRoutes } from './scan-routes.ts';
import { watchRoutes } from './watch-routes.ts';

export function kvApi(service: KvService, server: ServerContext): FeatureApi {
  const { limits } = server;
  assertLimits(limits);
  const kv = authorizedKv(service, server);
  const backend = { kv, limits };
  return {
    routes: [
      ...compatRoutes(backend),
      ...kvRoutes(kv, limits),
      ...updateRoutes(backend),
      ...batchRoutes(backend),
      ...scanRoutes(kv, server.clock),
      ...readRoutes(backend),
      ...inspectionRoutes(kv),
      ...leaseRoutes(kv),
      ...watchRoutes(kv, server),
    ],
    grpc: { services: [KV], addMethods: (grpc) => addKvMethods(grpc, backend, server) },
  };
}
