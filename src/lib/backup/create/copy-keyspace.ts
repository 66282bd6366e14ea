// Copies one keyspace into chunks, at one revision.

import type {
  KeyspaceCursor,
  KeyspacePage,
  KeyspaceService,
  KeyspaceStatus,
} from '../../api/keyspace/keyspace-service.ts';
import { raisedLimitsOf } from '../../api/keyspace/request-limits.ts';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { EMPTY } from '../../kernel/bytes.ts';
import { type ErrorCode, hasCode, MatrixError } from '../../kernel/errors.ts';
import { type Advance, type BackupContext, notify } from '../context.ts';
import type { ChunkContent } from '../format/chunker.ts';
import type { KeyspaceConfig } from '../format/keyspace-config.ts';
import { encodeKeyspaceKeys, encodeKeyspaceLeases } from '../format/keyspace-entries.ts';
import { ALL_KEYS, type BackupKeyspace } from '../format/manifest-body.ts';
import { callWithRetries, type RetriedCall } from '../tasks/retried-call.ts';
import { chunkerFor, storeChunks, type UploadContext } from './store-chunks.ts';

const ATTEMPTS_MAX = 4;
/** How long a call is retried: longer than several elections. A lost keyspace costs this delay. */
const PATIENCE_MS = 30_000;
/** The revision was compacted, or the keyspace was deleted and perhaps created again. */
const CHANGE_CODES: readonly ErrorCode[] = ['HISTORY_GONE', 'NOT_FOUND', 'PRECONDITION_FAILED'];
/** These errors concern the caller, so the next keyspace would fail with them too. */
const CALLER_CODES: readonly ErrorCode[] = [
  'CANCELLED',
  'UNAUTHENTICATED',
  'PERMISSION_DENIED',
  'UNSUPPORTED',
];
/** The shortest TTL that a keyspace grants. */
const ENDED_LEASE_TTL_SECONDS = 2;

export interface KeyspaceCopy extends UploadContext {
  readonly keyspaces: KeyspaceService;
}

/** Tells the failures of one keyspace from those of the storage. */
export class KeyspaceReadError extends MatrixError {}

/** The keyspace was compacted or replaced during the copy, so a new attempt may succeed. */
export class KeyspaceChangedError extends KeyspaceReadError {}

export function callKeyspace<Result>(
  context: BackupContext,
  call: RetriedCall<Result>,
): Promise<Result> {
  return callWithRetries(context, { ...call, patienceMs: PATIENCE_MS }).catch((error: unknown) => {
    if (!(error instanceof MatrixError) || CALLER_CODES.includes(error.code)) throw error;
    throw new KeyspaceReadError(error.code, error.text, { cause: error });
  });
}

export function readStatus(copy: KeyspaceCopy, name: string): Promise<KeyspaceStatus> {
  return callKeyspace(copy, {
    action: `read keyspace ${name}`,
    call: (call) => copy.keyspaces.status(name, call),
  });
}

/** Repeats the attempt if `copyKeyspace` loses its revision. */
export async function withRestarts<Result>(
  copy: KeyspaceCopy,
  run: (attempt: KeyspaceCopy) => Promise<Result>,
): Promise<Result> {
  for (let attempt = 1; ; attempt += 1) {
    const done = { sizeBytes: 0, keys: 0 };
    const advance: Advance = (chunk) => {
      done.sizeBytes += chunk.sizeBytes;
      done.keys += chunk.keys;
      copy.advance(chunk);
    };
    try {
      return await run({ ...copy, advance });
    } catch (error) {
      copy.advance({ sizeBytes: -done.sizeBytes, keys: -done.keys });
      if (!(error instanceof KeyspaceChangedError)) throw error;
      if (attempt === ATTEMPTS_MAX) {
        const text = `${error.text}. Gave up after ${attempt} attempts: try again, with a higher --rate if it is low`;
        throw new KeyspaceReadError('UNAVAILABLE', text, { cause: error });
      }
      if (error.code === 'HISTORY_GONE') notify(copy, `${error.text}. Starting the keyspace over`);
    }
  }
}

/** The default revision is the newest. */
export async function copyKeyspace(
  copy: KeyspaceCopy,
  status: KeyspaceStatus,
  revision?: number,
): Promise<BackupKeyspace> {
  const { name } = status;
  const start = revision !== undefined && { after: { revision, lastKey: EMPTY } };
  const first = await readPage(copy, { name, ...start });
  const leases = await callKeyspace(copy, {
    action: `read the leases of keyspace ${name}`,
    call: (call) => copy.keyspaces.leases(name, call),
  }).catch(rethrowAsChange);
  const config = await readConfig(copy, status);
  if (first.isLast) {
    // A further read fails if the keyspace was replaced before its leases and users were read.
    const lastKey = first.keys.at(-1)?.key ?? EMPTY;
    await readPage(copy, { name, after: { revision: first.revision, lastKey } });
  }
  const ttls = new Map(leases.map(({ id, ttlSeconds }) => [id, ttlSeconds]));
  const chunks = await storeChunks(copy, {
    range: ALL_KEYS,
    read: (signal) => readKeys({ ...copy, signal }, { name, first, ttls }),
  });
  const entries = encodeKeyspaceLeases(
    Array.from(ttls, ([id, ttlSeconds]) => ({ id, ttlSeconds })),
  );
  const chunker = chunkerFor(copy, ALL_KEYS);
  // Leases do not count as keys.
  const advance: Advance = ({ sizeBytes }) => copy.advance({ sizeBytes, keys: 0 });
  const leaseChunks = await storeChunks(
    { ...copy, advance },
    { range: ALL_KEYS, read: () => [...chunker.add(entries), ...chunker.flush()] },
  );
  copy.onRead(entries.length);
  await copy.limiter.pay(entries.length, copy.signal);
  return { name, config, revision: first.revision, chunks, leaseChunks };
}

export async function readConfig(
  context: BackupContext & Pick<KeyspaceCopy, 'keyspaces'>,
  status: KeyspaceStatus,
): Promise<KeyspaceConfig> {
  const { name, quotaBytes, retentionMs, restores, readOnly, owner } = status;
  const users = await callKeyspace(context, {
    action: `read the users of keyspace ${name}`,
    call: (call) => context.keyspaces.users(name, call),
  }).catch(rethrowAsChange);
  const clientAuthorities = await readAuthorities(context, status);
  return {
    quotaBytes,
    retentionMs,
    ...raisedLimitsOf(status),
    ...(users.length > 0 && { users }),
    ...(clientAuthorities !== '' && { clientAuthorities }),
    ...(restores && { restores }),
    ...(readOnly && { readOnly }),
    ...(owner && { owner }),
  };
}

async function readAuthorities(
  context: BackupContext & Pick<KeyspaceCopy, 'keyspaces'>,
  { name, auth }: KeyspaceStatus,
): Promise<string> {
  if (auth === undefined || auth.clientAuthorities.length === 0) return '';
  return await callKeyspace(context, {
    action: `read the client authorities of keyspace ${name}`,
    call: (call) => context.keyspaces.authorities(name, call),
  }).catch((error: unknown) => {
    if (!hasCode(error, 'UNSUPPORTED')) return rethrowAsChange(error);
    // The backup before an upgrade from 0.2.0 must not fail.
    notify(context, `The node is too old to export the client authorities of keyspace ${name}`);
    return '';
  });
}

interface Reading {
  readonly name: string;
  readonly first: KeyspacePage;
  /** TTLs by lease. `readKeys` adds leases that ended after the revision, to keep their keys. */
  readonly ttls: Map<bigint, number>;
}

async function* readKeys(
  copy: KeyspaceCopy,
  { name, first, ttls }: Reading,
): AsyncIterable<ChunkContent> {
  const chunker = chunkerFor(copy, ALL_KEYS);
  try {
    for (let page = first; ;) {
      for (const { lease } of page.keys) {
        if (lease !== 0n && !ttls.has(lease)) ttls.set(lease, ENDED_LEASE_TTL_SECONDS);
      }
      const entries = encodeKeyspaceKeys(page.keys);
      copy.onRead(entries.length);
      yield* chunker.add(entries);
      await copy.limiter.pay(entries.length, copy.signal);
      if (page.isLast) break;
      const lastKey = page.keys.at(-1)?.key;
      if (lastKey === undefined) throw new DecodeError('it is empty');
      page = await readPage(copy, { name, after: { revision: first.revision, lastKey } });
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const text = `The cluster sent an invalid page of keyspace ${name}: ${error.message}`;
    throw new MatrixError('INTERNAL', text, { cause: error });
  }
  yield* chunker.flush();
}

function readPage(
  copy: KeyspaceCopy,
  request: { readonly name: string; readonly after?: KeyspaceCursor },
): Promise<KeyspacePage> {
  return callKeyspace(copy, {
    action: `read keyspace ${request.name}`,
    call: (call) => copy.keyspaces.read(request, call),
  }).catch(rethrowAsChange);
}

function rethrowAsChange(error: unknown): never {
  if (!(error instanceof MatrixError) || !CHANGE_CODES.includes(error.code)) throw error;
  throw new KeyspaceChangedError(error.code, error.text, { cause: error });
}
