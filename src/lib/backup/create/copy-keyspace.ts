// Copies the keyspaces into chunks, each at one revision. They are not part of the snapshot,
// because a keyspace can read a past revision, and no transaction spans two of them.

import type {
  KeyspaceCursor,
  KeyspacePage,
  KeyspaceService,
  KeyspaceStatus,
} from '../../api/keyspace/keyspace-service.ts';
import { raisedLimitsOf } from '../../api/keyspace/request-limits.ts';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { type ErrorCode, MatrixError } from '../../kernel/errors.ts';
import { type Advance, notify } from '../context.ts';
import { type ChunkContent, Chunker } from '../format/chunker.ts';
import { encodeKeyspaceKeys, encodeKeyspaceLeases } from '../format/keyspace-entries.ts';
import { ALL_KEYS, type BackupKeyspace } from '../format/manifest-body.ts';
import { listKeyspaces } from '../tasks/list-keyspaces.ts';
import { callWithRetries } from '../tasks/retried-call.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';
import { storeChunks, type Transfer } from './store-chunks.ts';

const KEYSPACES_MAX = 4;
const ATTEMPTS_MAX = 4;
/** The revision was compacted, or the keyspace was deleted and perhaps created again. */
const CHANGE_CODES: readonly ErrorCode[] = ['HISTORY_GONE', 'NOT_FOUND', 'PRECONDITION_FAILED'];
/** The shortest TTL that a keyspace grants. */
const ENDED_LEASE_TTL_SECONDS = 2;

interface KeyspaceCopy extends Transfer {
  readonly keyspaces: KeyspaceService;
}

/** Tells the failures that a new attempt may avoid from those of the storage. */
class KeyspaceChangedError extends MatrixError {}

export async function copyKeyspaces(
  copy: KeyspaceCopy,
  listed: readonly KeyspaceStatus[],
): Promise<readonly BackupKeyspace[]> {
  const copied: (BackupKeyspace | undefined)[] = [];
  const tasks = { items: listed.entries(), tasksMax: KEYSPACES_MAX, signal: copy.signal };
  await forEachConcurrently(tasks, async ([index, status], signal) => {
    copied[index] = await copyIfOpen({ ...copy, signal }, status);
  });
  return copied.filter((keyspace) => keyspace !== undefined);
}

async function copyIfOpen(
  copy: KeyspaceCopy,
  listed: KeyspaceStatus,
): Promise<BackupKeyspace | undefined> {
  const { name } = listed;
  let status: KeyspaceStatus | undefined = listed;
  for (let attempt = 1; status?.phase === 'open'; attempt += 1) {
    const done = { sizeBytes: 0, keys: 0 };
    const advance: Advance = (chunk) => {
      done.sizeBytes += chunk.sizeBytes;
      done.keys += chunk.keys;
      copy.advance(chunk);
    };
    try {
      return await copyKeyspace({ ...copy, advance }, status);
    } catch (error) {
      if (!(error instanceof KeyspaceChangedError)) throw error;
      copy.advance({ sizeBytes: -done.sizeBytes, keys: -done.keys });
      status = (await listKeyspaces(copy)).find((one) => one.name === name);
      if (status?.phase !== 'open') break;
      if (attempt === ATTEMPTS_MAX) {
        const text = `${error.text}. Gave up after ${attempt} attempts: try again, with a higher --rate if it is low`;
        throw new MatrixError('UNAVAILABLE', text, { cause: error });
      }
      notify(copy, `${error.text}. Starting the keyspace over`);
    }
  }
  const reason = status?.phase === 'loading' ? 'is still being loaded' : 'was deleted';
  notify(copy, `Leaving out keyspace ${name}, which ${reason}`);
  return undefined;
}

async function copyKeyspace(copy: KeyspaceCopy, status: KeyspaceStatus): Promise<BackupKeyspace> {
  const { name, quotaBytes, retentionMs } = status;
  const first = await readPage(copy, { name });
  const leases = await callWithRetries(copy, {
    action: `read the leases of keyspace ${name}`,
    call: (call) => copy.keyspaces.leases(name, call),
  }).catch(rethrowAsChange);
  const ttls = new Map(leases.map(({ id, ttlSeconds }) => [id, ttlSeconds]));
  const chunks = await storeChunks(copy, {
    range: ALL_KEYS,
    read: (signal) => readKeys({ ...copy, signal }, { name, first, ttls }),
  });
  const entries = encodeKeyspaceLeases(
    Array.from(ttls, ([id, ttlSeconds]) => ({ id, ttlSeconds })),
  );
  const chunker = chunkerFor(copy);
  // Leases do not count as keys.
  const advance: Advance = ({ sizeBytes }) => copy.advance({ sizeBytes, keys: 0 });
  const leaseChunks = await storeChunks(
    { ...copy, advance },
    { range: ALL_KEYS, read: () => [...chunker.add(entries), ...chunker.flush()] },
  );
  copy.onRead(entries.length);
  await copy.limiter.pay(entries.length, copy.signal);
  const settings = { quotaBytes, retentionMs, ...raisedLimitsOf(status) };
  return { name, ...settings, revision: first.revision, chunks, leaseChunks };
}

interface Reading {
  readonly name: string;
  readonly first: KeyspacePage;
  /** By lease. It gains the leases that ended after the revision, so that their keys stay. */
  readonly ttls: Map<bigint, number>;
}

async function* readKeys(
  copy: KeyspaceCopy,
  { name, first, ttls }: Reading,
): AsyncIterable<ChunkContent> {
  const chunker = chunkerFor(copy);
  try {
    for (let page = first; ; ) {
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
  return callWithRetries(copy, {
    action: `read keyspace ${request.name}`,
    call: (call) => copy.keyspaces.read(request, call),
  }).catch(rethrowAsChange);
}

function chunkerFor({ chunkBytes, key }: Transfer): Chunker {
  return new Chunker({ range: ALL_KEYS, chunkBytes, seed: key?.boundarySeed ?? 0 });
}

function rethrowAsChange(error: unknown): never {
  if (!(error instanceof MatrixError) || !CHANGE_CODES.includes(error.code)) throw error;
  throw new KeyspaceChangedError(error.code, error.text, { cause: error });
}
