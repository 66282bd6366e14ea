// Converts key-value requests and responses between protobuf and the types of `api/kv`. Incoming
// messages are validated here, and invalid ones are rejected with INVALID_ARGUMENT. Messages with
// the same shape on both sides need no conversion.

import { BATCH_WRITES_MAX } from '../../api/kv/batches.ts';
import type {
  BatchEntry,
  BatchResult,
  CountResult,
  GetResult,
  KeyIncrement,
  KeyTouch,
  Lifetime,
  Precondition,
  RemainingLifetime,
  ScanItem,
  ScanRequest,
  ScanResult,
} from '../../api/kv/kv-types.ts';
import { formatLeaseId, parseLeaseId } from '../../api/kv/lease-id.ts';
import type { RangeCheck } from '../../api/kv/reads.ts';
import { assert } from '../../kernel/assert.ts';
import { invalid } from '../../kernel/errors.ts';
import { CLIENT_ID_BYTES, type SessionStamp } from '../../kernel/write-session.ts';
import type {
  BatchRequest,
  BatchRequestInit,
  BatchResponse,
  BatchWrite,
  BatchWriteInit,
  CountResponse,
  DeleteRequest,
  DeleteRequestInit,
  GetResponse,
  GetResponseInit,
  IncrementRequest,
  PreconditionInit,
  PutRequest,
  PutRequestInit,
  ScanResponse,
  ScanResponseInit,
  TouchRequest,
  TouchRequestInit,
  Precondition as WirePrecondition,
} from '../gen/matrixkv/v1/kv_pb.ts';
import type { Session } from '../gen/matrixkv/v1/shard_pb.ts';

/** The fields of a put or delete, without routing information. */
export interface WriteFields {
  readonly key: Uint8Array;
  readonly precondition?: Precondition;
}

export interface PutFields extends WriteFields, Lifetime {
  readonly value: Uint8Array;
}

type PutCase = 'put' | 'expiringPut' | 'keepingPut';

/** Higher than the limit of any API, so only a faulty peer exceeds it. */
const SCAN_LIMIT_CEILING = 100_000;

export function toGetResponse(result: GetResult): GetResponseInit {
  return result.found && result.isLeased === true ? { ...result, leased: true } : result;
}

export function fromGetResponse(response: GetResponse): GetResult {
  const { found, value, version } = response;
  return found ? withLifetime({ found, value, version }, response) : { found };
}

export function toPutRequest(write: PutFields): PutRequestInit {
  const { key, value, precondition, ttlMs, lease, keepTtl } = write;
  const id = lease && formatLeaseId(lease);
  return { key, value, precondition: toPrecondition(precondition), ttlMs, lease: id, keepTtl };
}

/** Picks the oneof case, of which the protocol has one for each kind of lifetime. */
export function putCaseOf({ ttlMs, lease, keepTtl }: Lifetime): PutCase {
  if (keepTtl === true) return 'keepingPut';
  return ttlMs === undefined && lease === undefined ? 'put' : 'expiringPut';
}

export function isPutCase(name: string | undefined): name is PutCase {
  return name === 'put' || name === 'expiringPut' || name === 'keepingPut';
}

export function toDeleteRequest({ key, precondition }: WriteFields): DeleteRequestInit {
  return { key, precondition: toPrecondition(precondition) };
}

export function fromPutRequest(request: PutRequest): PutFields {
  const { value, ttlMs, lease, keepTtl } = request;
  const put = { ...fromWriteRequest(request), value };
  if (ttlMs === undefined && lease === undefined && !keepTtl) return put;
  return {
    ...put,
    ...(ttlMs !== undefined && { ttlMs }),
    ...(lease !== undefined && { lease: parseLeaseId(lease) }),
    ...(keepTtl && { keepTtl }),
  };
}

export function fromIncrementRequest({ key, by = 1n, ttlMs }: IncrementRequest): KeyIncrement {
  return { type: 'increment', key, by, ...(ttlMs !== undefined && { ttlMs }) };
}

export function toTouchRequest(touch: KeyTouch): TouchRequestInit {
  return { ...toDeleteRequest(touch), ttlMs: touch.ttlMs ?? 0 };
}

export function fromTouchRequest(request: TouchRequest): KeyTouch {
  const { ttlMs } = request;
  if (ttlMs === undefined) throw invalid('Field ttl_ms is missing: set it to 0 to remove the TTL');
  return { type: 'touch', ...fromWriteRequest(request), ...(ttlMs > 0 && { ttlMs }) };
}

/** Converts the fields that puts, deletes and checks share. */
export function fromWriteRequest(request: PutRequest | DeleteRequest): WriteFields {
  const precondition = fromPrecondition(request.precondition);
  return precondition === undefined ? { key: request.key } : { key: request.key, precondition };
}

export function checkedScan(scan: ScanRequest): ScanRequest {
  if (scan.limit >= 1 && scan.limit <= SCAN_LIMIT_CEILING) return scan;
  throw invalid(`Scan limit ${scan.limit} is out of range`);
}

export function toBatchRequest(writes: readonly (BatchEntry | RangeCheck)[]): BatchRequestInit {
  return { writes: writes.map(toBatchWrite) };
}

function toBatchWrite(write: BatchEntry | RangeCheck): BatchWriteInit {
  if (write.type === 'check-range') return { write: { case: 'checkRange', value: write } };
  assert(write.type !== 'touch', 'A touch has a request of its own');
  if (write.type === 'put')
    return { write: { case: putCaseOf(write), value: toPutRequest(write) } };
  if (write.type === 'increment') return { write: { case: write.type, value: write } };
  return { write: { case: write.type, value: toDeleteRequest(write) } };
}

export function fromBatchResponse({ applied, results }: BatchResponse): BatchResult {
  return {
    applied,
    results: results.map(({ conditionHeld, existed, version, value }) =>
      value === undefined
        ? { conditionHeld, existed, version }
        : { conditionHeld, existed, version, value },
    ),
  };
}

export function fromBatchRequest({ writes }: BatchRequest): readonly BatchEntry[] {
  if (writes.length === 0 || writes.length > BATCH_WRITES_MAX) {
    throw invalid(`A batch must have 1 to ${BATCH_WRITES_MAX} writes, not ${writes.length}`);
  }
  return writes.map(fromBatchWrite);
}

export function fromBatchEntry(entry: BatchWrite): BatchEntry | RangeCheck {
  const { write } = entry;
  return write.case === 'checkRange'
    ? { type: 'check-range', ...write.value }
    : fromBatchWrite(entry);
}

function fromBatchWrite({ write }: BatchWrite): BatchEntry {
  if (write.case === 'put' || write.case === 'expiringPut' || write.case === 'keepingPut')
    return { type: 'put', ...fromPutRequest(write.value) };
  if (write.case === 'delete') return { type: 'delete', ...fromWriteRequest(write.value) };
  if (write.case === 'increment') return fromIncrementRequest(write.value);
  if (write.case !== 'check')
    throw invalid('A write in the batch is not a put, delete, increment or check');
  const { key, precondition } = fromWriteRequest(write.value);
  if (precondition === undefined) throw invalid('A check in the batch has no precondition');
  return { type: 'check', key, precondition };
}

export function toScanResponse(page: ScanResult): ScanResponseInit {
  if (page.items.every(({ isLeased }) => isLeased === undefined)) return page;
  return { ...page, items: page.items.map((item) => ({ ...item, leased: item.isLeased })) };
}

export function fromScanResponse({ items: found, next, interrupted }: ScanResponse): ScanResult {
  const items = found.map((item): ScanItem => {
    const { key, value, version, boundVersion } = item;
    if (boundVersion > 0) return { key, value, version, boundVersion, isLeased: true };
    return withLifetime({ key, value, version }, item);
  });
  if (next === undefined) return { items };
  return interrupted ? { items, next, interrupted } : { items, next };
}

function withLifetime<Item>(
  item: Item & RemainingLifetime,
  { ttlMs, leased }: Pick<GetResponse, 'ttlMs' | 'leased'>,
): Item & RemainingLifetime {
  if (leased) return { ...item, isLeased: true };
  return ttlMs === 0 ? item : { ...item, ttlMs };
}

export function fromCountResponse({ count, next }: CountResponse): CountResult {
  return next === undefined ? { count } : { count, next };
}

export function fromSession(session: Session | undefined): SessionStamp {
  if (session?.clientId.length !== CLIENT_ID_BYTES) {
    throw invalid('A write needs a session with a client id');
  }
  if (session.acknowledgedBelow > session.sequence) {
    throw invalid('Field acknowledged_below exceeds the sequence of the write');
  }
  return { ...session, clientId: session.clientId.slice() };
}

function toPrecondition(precondition: Precondition | undefined): PreconditionInit | undefined {
  switch (precondition?.type) {
    case 'absent':
      return { condition: { case: 'absent', value: true } };
    case 'present':
      return { condition: { case: 'present', value: true } };
    case 'version':
      return { condition: { case: 'version', value: precondition.version } };
    case undefined:
      return undefined;
  }
}

/** Rejects an empty precondition, because the sender did not intend an unconditional write. */
function fromPrecondition(precondition: WirePrecondition | undefined): Precondition | undefined {
  if (precondition === undefined) return undefined;
  const { condition } = precondition;
  switch (condition.case) {
    case 'absent':
    case 'present':
      if (condition.value) return { type: condition.case };
      throw invalid(`Precondition ${condition.case} is false: set it to true or omit it`);
    case 'version':
      if (condition.value > 0) return { type: 'version', version: condition.value };
      throw invalid('Precondition version is 0: use absent instead');
    case undefined:
      throw invalid('Precondition is empty');
  }
}
