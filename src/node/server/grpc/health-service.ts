// gRPC's standard health service. All its names have the same status: whether the node is ready.

import type { Call } from '../../../lib/grpc-server/call.ts';
import type { GrpcServer } from '../../../lib/grpc-server/server.ts';
import { OK, STATUS } from '../../../lib/grpc-server/status.ts';
import {
  Health,
  HealthCheckRequest,
  HealthCheckResponse,
  HealthCheckResponse_ServingStatus,
  HealthListRequest,
  HealthListResponse,
} from '../../../lib/wire/gen/grpc/health/v1/health_pb.ts';
import { withPrefix } from '../../../lib/wire/grpc/call-messages.ts';
import { readSmallRequest } from './small-requests.ts';

const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = HealthCheckResponse_ServingStatus;

export class HealthService {
  /** The empty name means the whole server. */
  readonly #names: readonly string[];
  readonly #watchers = new Set<Call>();
  #status: HealthCheckResponse['status'] = NOT_SERVING;

  constructor(services: readonly string[]) {
    this.#names = ['', ...services];
  }

  addTo(server: GrpcServer): void {
    const codec = HealthCheckRequest;
    server.addMethod(Health.typeName, 'Check', (call) =>
      readSmallRequest(call, { codec, onRequest: ({ service }) => this.#check(call, service) }),
    );
    server.addMethod(Health.typeName, 'Watch', (call) =>
      readSmallRequest(call, { codec, onRequest: ({ service }) => this.#watch(call, service) }),
    );
    server.addMethod(Health.typeName, 'List', (call) =>
      readSmallRequest(call, { codec: HealthListRequest, onRequest: () => this.#list(call) }),
    );
  }

  /** Watchers learn only of changes. */
  report(isServing: boolean): void {
    const status = isServing ? SERVING : NOT_SERVING;
    if (status === this.#status) return;
    this.#status = status;
    for (const call of this.#watchers) call.write(withPrefix(HealthCheckResponse, { status }));
  }

  #check(call: Call, service: string): void {
    if (!this.#names.includes(service)) {
      call.end({ code: STATUS.notFound, details: `Health status unknown for service ${service}` });
      return;
    }
    call.write(withPrefix(HealthCheckResponse, { status: this.#status }));
    call.end(OK);
  }

  #watch(call: Call, service: string): void {
    const isKnown = this.#names.includes(service);
    const status = isKnown ? this.#status : SERVICE_UNKNOWN;
    call.write(withPrefix(HealthCheckResponse, { status }));
    if (!isKnown) return;
    this.#watchers.add(call);
    call.onCancel = () => this.#watchers.delete(call);
  }

  #list(call: Call): void {
    const statuses = this.#names.map((key) => ({ key, value: { status: this.#status } }));
    call.write(withPrefix(HealthListResponse, { statuses }));
    call.end(OK);
  }
}
