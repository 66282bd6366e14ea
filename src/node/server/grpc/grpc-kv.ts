// Maps the messages of `matrixkv.v1.KV` to calls of the KvService. It applies the same limits as
// the HTTP API, and throws synchronously if a request exceeds them. It does not depend on grpc-js.

import { onlyResult } from '../../../lib/api/kv/batches.ts';
import { onlyIncrement } from '../../../lib/api/kv/counters.ts';
import type {
  BatchEntry,
  BatchResult,
  CountResult,
  IncrementResult,
  WriteResult,
} from '../../../lib/api/kv/kv-types.ts';
import { formatLeaseId, parseLeaseId } from '../../../lib/api/kv/lease-id.ts';
import type { WatchRequest, WatchResult } from '../../../lib/api/kv/watch-types.ts';
import type {
  BatchRequest,
  CountRequest,
  DeleteRequest,
  GetRequest,
  GetResponseInit,
  GrantRequest,
  GrantResponseInit,
  IncrementRequest,
  PutRequest,
  RenewRequest,
  RenewResponseInit,
  RevokeRequest,
  RevokeResponseInit,
  ScanRequest,
  ScanResponseInit,
  TouchRequest,
} from '../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import {
  fromBatchWrite,
  fromIncrementRequest,
  fromPutRequest,
  fromTouchRequest,
  fromWriteRequest,
  toGetResponse,
  toScanResponse,
} from '../../../lib/wire/protobuf/kv-codec.ts';
import type { KvContext, KvService } from '../../features/kv/kv-service.ts';
import { type AuthorizedKvOptions, authorizedKv } from '../authorized-kv.ts';
import { Inspection } from '../inspection.ts';
import {
  BATCH_WRITE_BYTES,
  checkBatch,
  checkBound,
  checkGrant,
  checkKey,
  checkLifetime,
  checkScanLimit,
  checkValue,
  checkWatch,
  SCAN_LIMIT_DEFAULT,
  type ServerLimits,
} from '../limits.ts';
import type { KvOperation } from '../operations.ts';

type Requests = { [Name in KvOperation]: Parameters<GrpcKv[Name]>[0] };
type Responses = { [Name in KvOperation]: ReturnType<GrpcKv[Name]> };
type Methods = {
  [Name in KvOperation]: (request: Requests[Name], context: KvContext) => Responses[Name];
};

export class GrpcKv {
  readonly listLeases: Inspection['listLeases'];
  readonly showLease: Inspection['showLease'];
  readonly showLock: Inspection['showLock'];
  readonly #kv: KvService;
  readonly #limits: ServerLimits;

  constructor(options: AuthorizedKvOptions & { readonly limits: ServerLimits }) {
    this.#kv = authorizedKv(options);
    const inspection = new Inspection(this.#kv);
    this.listLeases = inspection.listLeases.bind(inspection);
    this.showLease = inspection.showLease.bind(inspection);
    this.showLock = inspection.showLock.bind(inspection);
    this.#limits = options.limits;
  }

  get({ key }: GetRequest, context: KvContext): Promise<GetResponseInit> {
    checkKey(key);
    return this.#kv.get(key, context).then(toGetResponse);
  }

  put(request: PutRequest, context: KvContext): Promise<WriteResult> {
    checkKey(request.key);
    checkValue(request.value, this.#limits);
    const put = fromPutRequest(request);
    checkLifetime(put);
    return this.#kv.put(put, context);
  }

  delete(request: DeleteRequest, context: KvContext): Promise<WriteResult> {
    checkKey(request.key);
    return this.#kv.delete(fromWriteRequest(request), context);
  }

  increment(request: IncrementRequest, context: KvContext): Promise<IncrementResult> {
    return this.#update(fromIncrementRequest(request), context).then(onlyIncrement);
  }

  touch(request: TouchRequest, context: KvContext): Promise<WriteResult> {
    return this.#update(fromTouchRequest(request), context).then(onlyResult);
  }

  batch({ writes }: BatchRequest, context: KvContext): Promise<BatchResult> {
    const decoded = writes.map(fromBatchWrite);
    checkBatch(decoded, this.#limits);
    context.ticket?.charge(decoded.length * BATCH_WRITE_BYTES);
    return this.#kv.batch(decoded, context);
  }

  count({ start, end }: CountRequest, context: KvContext): Promise<CountResult> {
    checkBound(start);
    checkBound(end);
    return this.#kv.count({ start, end }, context);
  }

  deleteRange({ start, end }: CountRequest, context: KvContext): Promise<CountResult> {
    checkBound(start);
    checkBound(end);
    return this.#kv.deleteRange({ start, end }, context);
  }

  scan(request: ScanRequest, context: KvContext): Promise<ScanResponseInit> {
    const { start, end, reverse, keysOnly } = request;
    const limit = request.limit === 0 ? SCAN_LIMIT_DEFAULT : request.limit;
    checkBound(start);
    checkBound(end);
    checkScanLimit(limit);
    return this.#kv.scan({ start, end, limit, reverse, keysOnly }, context).then(toScanResponse);
  }

  grant(request: GrantRequest, context: KvContext): Promise<GrantResponseInit> {
    checkGrant(request);
    return this.#kv
      .grant(request, context)
      .then(({ id, ttlMs }) => ({ lease: formatLeaseId(id), ttlMs }));
  }

  renew({ lease }: RenewRequest, context: KvContext): Promise<RenewResponseInit> {
    return this.#kv.renew(parseLeaseId(lease), context).then(({ ttlMs }) => ({ ttlMs }));
  }

  revoke({ lease }: RevokeRequest, context: KvContext): Promise<RevokeResponseInit> {
    return this.#kv.revoke(parseLeaseId(lease), context).then(() => ({}));
  }

  /** One poll. It takes the decoded request, because a stream repeats it with new tokens. */
  watch(request: WatchRequest, context: KvContext): Promise<WatchResult> {
    checkWatch(request);
    return this.#kv.watch(request, context);
  }

  #update(write: BatchEntry, context: KvContext): Promise<BatchResult> {
    checkBatch([write], this.#limits);
    return this.#kv.batch([write], context);
  }
}

export function callKv<Name extends KvOperation>(
  kv: Methods,
  name: Name,
  request: Requests[Name],
  context: KvContext,
): Responses[Name] {
  return kv[name](request, context);
}
