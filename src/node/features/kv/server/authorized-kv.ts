// The only place that checks permissions on keys. It wraps the services that all protocols call,
// and denies a call without a credential. It also removes what would reveal other users' data:
// shard boundaries are keys, and whoever knows a session id can interfere with its writes.

import { describeKey, describeKeyRange, kindOf, leaseOf } from '../../../../lib/api/kv/batches.ts';
import type { BatchEntry, ScanRequest } from '../../../../lib/api/kv/kv-types.ts';
import { type LeaseId, withoutSecret } from '../../../../lib/api/kv/lease-id.ts';
import type { Commit, ReadRequest } from '../../../../lib/api/kv/reads.ts';
import type { WatchRequest } from '../../../../lib/api/kv/watch-types.ts';
import type { AccessControl } from '../../../../lib/auth/access-control.ts';
import type { Caller } from '../../../../lib/auth/caller.ts';
import type { Credential } from '../../../../lib/auth/credential.ts';
import type { KeyAccess } from '../../../../lib/auth/grants.ts';
import {
  EMPTY,
  equalBytes,
  intersectRanges,
  type KeyRange,
  keyAfter,
  prefixEnd,
} from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Place } from '../../../../lib/kernel/place.ts';
import { promised } from '../../../../lib/kernel/promised.ts';
import { checkSessionTime, withoutRandomPart } from '../../../../lib/kernel/write-session.ts';
import type { PlaceService } from '../../../core/routing/router.ts';
import type { ServerContext } from '../../../server/feature-api.ts';
import type {
  GrantRequest,
  KvContext,
  KvService,
  ListLeasesRequest,
  PutRequest,
} from '../kv-service.ts';

/** An authenticated call. */
interface Call {
  readonly action: string;
  readonly credential: Credential;
  readonly caller: Caller;
}

const HAS_SECRET = { hasSecret: true } as const;

/** Wraps the service in permission checks. Without `--auth`, returns the service itself. */
export function authorizedKv(
  kv: KvService,
  { access, clock }: Pick<ServerContext, 'access' | 'clock'>,
): KvService {
  if (!access.isEnabled) return kv;
  const guarded =
    <Request, Result>(
      action: keyof KvService,
      check: (call: Call, request: Request) => void,
      run: (request: Request, context: KvContext) => Promise<Result>,
    ) =>
    (request: Request, context: KvContext): Promise<Result> =>
      promised(() => {
        const call = authenticate(action, context);
        if (call.caller.isSuperuser) return run(request, context);
        check(call, request);
        if (context.session !== undefined) checkSessionTime(context.session, clock.wallNow());
        return run(request, withClippedPlaces(context, call.caller)).catch(throwWithoutHints);
      });
  return {
    get: guarded('get', checkRead, (request, context) => kv.get(request, context)),
    put: guarded('put', checkPut, (request, context) => kv.put(request, context)),
    delete: guarded('delete', checkWrite, (request, context) => kv.delete(request, context)),
    batch: guarded('batch', checkBatch, (request, context) => kv.batch(request, context)),
    scan: guarded('scan', checkRange, (request: ScanRequest, context) => kv.scan(request, context)),
    commit: guarded('batch', checkCommit, (request, context) => {
      const { writes, ranges } = request;
      const named = { keys: writes.map(({ key }) => key), ranges };
      const isTrusted = mayWriteAll(authenticate('batch', context), named);
      return kv.commit(isTrusted ? request : { writes, ranges }, context);
    }),
    read: guarded('read', checkReads, (request, context) => {
      const { keepHolds, startedAt, ...plain } = request;
      const isPlain = keepHolds !== true && startedAt === undefined;
      const isTrusted = isPlain || mayWriteAll(authenticate('read', context), request);
      return kv.read(isTrusted ? request : plain, context);
    }),
    openSnapshot: guarded('openSnapshot', checkRange, (range, context) =>
      kv.openSnapshot(range, context),
    ),
    renewSnapshot: guarded('renewSnapshot', checkReader, (token: string, context) =>
      kv.renewSnapshot(token, context),
    ),
    closeSnapshot: guarded('closeSnapshot', checkReader, (token: string, context) =>
      kv.closeSnapshot(token, context),
    ),
    count: guarded('count', checkRange, (request, context) => kv.count(request, context)),
    deleteRange: guarded('deleteRange', checkDeletedRange, (request, context) =>
      kv.deleteRange(request, context),
    ),
    grant: guarded('grant', checkLease, (grant: GrantRequest, context) =>
      kv.grant({ ...grant, ...HAS_SECRET }, context),
    ),
    renew: guarded('renew', checkLease, (id: LeaseId, context) => kv.renew(id, context)),
    revoke: guarded('revoke', checkLease, (id: LeaseId, context) =>
      kv.revoke(id, withWritableKeys(id, context)),
    ),
    listLeases: guarded('listLeases', checkListing, async (request, context) => {
      const page = await kv.listLeases(request, context);
      return { ...page, leases: page.leases.map((lease) => ({ ...lease, ...HAS_SECRET })) };
    }),
    showLease: guarded('showLease', checkLease, async (id: LeaseId, context) => {
      const { grants } = authenticate('showLease', context).caller;
      const mayRead = (key: Uint8Array): boolean => grants.coversKey('read', key);
      return { ...(await kv.showLease(id, { ...context, mayRead })), ...HAS_SECRET };
    }),
    watch: guarded('watch', checkRange, async (request: WatchRequest, context) => {
      const result = await kv.watch(request, context);
      // The caller may have lost the permission while the poll waited.
      checkRange(authenticate('watch', context), request);
      return result;
    }),
  };
}

/** Limits a caller without `monitor` to the leader hints of prefixes that it may read or write. */
export function authorizedPlaces(service: PlaceService, access: AccessControl): PlaceService {
  if (!access.isEnabled) return service;
  return {
    places: async (request, context) => {
      const { action, credential, caller } = authenticate('places', context);
      if (caller.grants.satisfies('monitor')) return service.places(request, context);
      const parts = caller.grants.clip(request);
      if (parts.length === 0) {
        const lack = `may not read or write any key ${describeKeyRange(request)}`;
        throw credential.forbid(action, { lack, flags: '--read PREFIX' });
      }
      const places: Place[] = [];
      for (const part of parts) {
        const limit = request.limit === 0 ? 0 : request.limit - places.length;
        const found = await service.places({ ...part, limit }, context).catch(throwWithoutHints);
        for (const place of found) places.push({ ...place, ...intersectRanges(part, place) });
        if (request.limit > 0 && places.length >= request.limit) break;
      }
      return places;
    },
  };
}

function authenticate(action: string, { credential }: KvContext): Call {
  const caller = credential?.authenticate(action);
  if (credential !== undefined && caller !== undefined) return { action, credential, caller };
  throw new MatrixError('INTERNAL', `Operation ${action} has bypassed authentication`, {
    outcome: 'not-applied',
  });
}

function checkBatch(call: Call, writes: readonly BatchEntry[]): void {
  for (const write of writes) {
    for (const access of kindOf(write).access) checkKey(call, { access, key: write.key });
  }
  // The servers have rejected a batch with more than one lease.
  const lease = leaseOf(writes);
  if (lease !== undefined) checkLease(call, lease);
}

function checkCommit(call: Call, { writes, ranges }: Commit): void {
  checkBatch(call, writes);
  for (const range of ranges) checkRange(call, range);
}

function checkReads(call: Call, { keys, ranges }: ReadRequest): void {
  for (const key of keys) checkRead(call, key);
  for (const range of ranges) checkRange(call, range);
}

/** Needs only some read permission: a snapshot token is unguessable, and reads check their keys. */
function checkReader({ action, credential }: Call): void {
  credential.authorize('read', action);
}

/** Only a writer of the keys may set `startedAt` or `keepHolds`, which can delay writes. */
function mayWriteAll(
  { caller: { grants } }: Call,
  { keys, ranges }: { readonly keys: readonly Uint8Array[]; readonly ranges: readonly KeyRange[] },
): boolean {
  return (
    keys.every((key) => grants.coversKey('write', key)) &&
    ranges.every((range) => grants.coversRange(range, 'write'))
  );
}

function checkPut(call: Call, put: PutRequest): void {
  checkWrite(call, put);
  if (put.lease !== undefined) checkLease(call, put.lease);
}

function checkLease({ action, credential, caller }: Call, { name }: Pick<LeaseId, 'name'>): void {
  if (caller.grants.coversKey('write', name)) return;
  const lack = `may not use the leases named ${describeKey(withoutSecret(name))}`;
  throw credential.forbid(action, { lack, flags: '--write PREFIX' });
}

/**
 * Listing needs write access to every key, because a lease id controls keys anywhere. Hiding ids is
 * not enough: the cursor holds a secret, and growing prefixes would find one byte by byte.
 */
function checkListing(call: Call, { prefix }: ListLeasesRequest): void {
  if (!call.caller.grants.coversKey('write', EMPTY)) {
    const lack = 'may not list leases, because that needs the permission to write every key';
    throw call.credential.forbid(call.action, { lack, flags: "--write ''" });
  }
  // The name of a lock's lease is a key.
  checkRange(call, { start: prefix, end: prefixEnd(prefix) });
}

/** Lets the lease's leader check its keys, as only it knows them. The denial reveals no key. */
function withWritableKeys({ name }: LeaseId, context: KvContext): KvContext {
  const { action, credential, caller } = authenticate('revoke', context);
  if (caller.grants.coversKey('write', EMPTY)) return context;
  const lack = `may not write every key of the lease named ${describeKey(withoutSecret(name))}`;
  const deny = (): MatrixError => credential.forbid(action, { lack, flags: '--write PREFIX' });
  return { ...context, writable: { prefixes: caller.grants.prefixes('write'), deny } };
}

function checkRead(call: Call, key: Uint8Array): void {
  checkKey(call, { access: 'read', key });
}

function checkWrite(call: Call, { key }: { readonly key: Uint8Array }): void {
  checkKey(call, { access: 'write', key });
}

function checkKey(
  { action, credential, caller }: Call,
  { access, key }: { readonly access: KeyAccess; readonly key: Uint8Array },
): void {
  if (caller.grants.coversKey(access, key)) return;
  const lack = `may not ${access} key ${describeKey(key)}`;
  throw credential.forbid(action, { lack, flags: `--${access} PREFIX` });
}

function checkRange(call: Call, range: KeyRange): void {
  const { action, credential, caller } = call;
  if (caller.grants.coversRange(range)) return;
  // Report a watch of one key as that key, because the user never wrote the range's end.
  if (equalBytes(range.end, keyAfter(range.start))) checkRead(call, range.start);
  const lack = `may not read the keys ${describeKeyRange(range)}, because a range must lie within one granted prefix`;
  throw credential.forbid(action, { lack, flags: '--read PREFIX' });
}

/** Throws UNSUPPORTED for partial write access, so that the caller deletes in batches instead. */
function checkDeletedRange(call: Call, range: KeyRange): void {
  checkRange(call, range);
  if (call.caller.grants.coversRange(range, 'write')) return;
  call.credential.authorize('write', call.action);
  throw new MatrixError('UNSUPPORTED', 'This operation needs write access to the whole range');
}

function withClippedPlaces(context: KvContext, { grants }: Caller): KvContext {
  const { onForwarded } = context;
  if (onForwarded === undefined || grants.satisfies('monitor')) return context;
  const report = (place: Place): void => {
    for (const part of grants.clip(place)) onForwarded({ ...place, ...part });
  };
  return { ...context, onForwarded: report };
}

/** Strips hints, which can reveal others' data. A client needs only the session floor's time. */
function throwWithoutHints(error: unknown): never {
  if (!(error instanceof MatrixError) || error.hint === undefined) throw error;
  const { code, text, retry, outcome, retryAfterMs } = error;
  const { sessionFloor } = error.hint;
  throw new MatrixError(code, text, {
    retry,
    outcome,
    ...(retryAfterMs !== undefined && { retryAfterMs }),
    ...(sessionFloor && { hint: { sessionFloor: withoutRandomPart(sessionFloor) } }),
  });
}
