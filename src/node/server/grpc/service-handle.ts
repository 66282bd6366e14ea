// Shuts down gRPC services without closing their server, which peers still use.

import type { GrpcServer } from '../../../lib/grpc-server/server.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { waitAtMost } from '../failure.ts';
import type { ServerLimits } from '../limits.ts';

export interface ServiceHandle {
  close(): Promise<void>;
}

/**
 * Waits up to `closeGraceMs` for the calls in flight. A GOAWAY tells clients which calls were not
 * accepted, so they can retry those elsewhere.
 */
export function finishCalls(
  server: GrpcServer,
  services: readonly string[],
  { clock, limits }: { readonly clock: Clock; readonly limits: ServerLimits },
): Promise<void> {
  return waitAtMost(server.finish(new Set(services)), { clock, timeoutMs: limits.closeGraceMs });
}
