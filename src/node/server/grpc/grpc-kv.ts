// Maps the messages of `matrixkv.v1.KV` to calls of the KvService. It applies the same limits as
// the HTTP API, and throws synchronously if a request exceeds them. It does not depend on grpc-js.

import type {
  BatchResult,
  CountResult,
  ScanResult,
  WriteResult,
} from '../../../kernel/kv-types.ts';
import type {
  BatchRequest,
  CountRequest,
  DeleteRequest,
  GetRequest,
  GetResponseInit,
  PutRequest,
  ScanRequest,
} from '../../../wire/gen/matrixkv/v1/kv_pb.ts';
import {
  fromBatchWrite,
  fromPutRequest,
  fromWriteRequest,
} from '../../../wire/protobuf/kv-codec.ts';
import type { CallContext, KvService } from '../../routing/services.ts';
import { type AuthorizedKvOptions, authorizedKv } from '../authorized-kv.ts';
import type { ServerLimits } from '../limits.ts';
import {
  BATCH_WRITE_BYTES,
  checkBatch,
  checkBound,
  checkKey,
  checkScanLimit,
  checkValue,
  SCAN_LIMIT_DEFAULT,
} from '../limits.ts';

export class GrpcKv {
  readonly #kv: KvService;
  readonly #limits: ServerLimits;

  constructor(options: AuthorizedKvOptions & { readonly limits: ServerLimits }) {
    this.#kv = authorizedKv(options);
    this.#limits = options.limits;
  }

  get({ key }: GetRequest, context: CallContext): Promise<GetResponseInit> {
    checkKey(key);
    return this.#kv.get(key, context);
  }

  put(request: PutRequest, context: CallContext): Promise<WriteResult> {
    checkKey(request.key);
    checkValue(request.value, this.#limits);
    return this.#kv.put(fromPutRequest(request), context);
  }

  delete(request: DeleteRequest, context: CallContext): Promise<WriteResult> {
    checkKey(request.key);
    return this.#kv.delete(fromWriteRequest(request), context);
  }

  batch({ writes }: BatchRequest, context: CallContext): Promise<BatchResult> {
    const decoded = writes.map(fromBatchWrite);
    checkBatch(decoded, this.#limits);
    context.ticket?.charge(decoded.length * BATCH_WRITE_BYTES);
    return this.#kv.batch(decoded, context);
  }

  count({ start, end }: CountRequest, context: CallContext): Promise<CountResult> {
    checkBound(start);
    checkBound(end);
    return this.#kv.count({ start, end }, context);
  }

  scan(request: ScanRequest, context: CallContext): Promise<ScanResult> {
    const { start, end, reverse, keysOnly } = request;
    const limit = request.limit === 0 ? SCAN_LIMIT_DEFAULT : request.limit;
    checkBound(start);
    checkBound(end);
    checkScanLimit(limit);
    return this.#kv.scan({ start, end, limit, reverse, keysOnly }, context);
  }
}
