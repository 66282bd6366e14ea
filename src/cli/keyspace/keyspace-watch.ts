// The changes of a range of a keyspace, for `mkv watch`. A token is the last reported revision.

import { addAbortListener } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import type { WatchedRange } from '../../client/connect.ts';
import type { KeyspaceKey } from '../../lib/api/keyspace/keyspace-service.ts';
import { must } from '../../lib/kernel/assert.ts';
import {
  EMPTY,
  isEmptyRange,
  type KeyRange,
  keyAfter,
  prefixEnd,
  utf8,
} from '../../lib/kernel/bytes.ts';
import { invalid, MatrixError } from '../../lib/kernel/errors.ts';
import { KV, type WatchResponse } from '../../lib/wire/gen/etcd/rpc_pb.ts';
import type { Change, Changes } from '../keys.ts';
import { type KeyspaceConnection, TRANSIENT } from './keyspace-connection.ts';
import { etcdRangeOf } from './range-pages.ts';

export interface WatchQuery {
  readonly keys: WatchedRange;
  readonly initial?: boolean | undefined;
  readonly token?: string | undefined;
  readonly signal: AbortSignal;
}

/** Progress requests detect a hung node, and keep an idle watch ahead of the compactions. */
const PROGRESS_MS = 5000;
const RETRY_MS = 200;

/** Once started, the watch reconnects to any node after transient errors, until it is aborted. */
export async function* watchKeyspace(
  connection: KeyspaceConnection,
  { keys, initial, token, signal }: WatchQuery,
): AsyncGenerator<Changes> {
  const range = rangeOf(keys);
  const first = { ...etcdRangeOf(range), limit: 1, keysOnly: true };
  const newest = (await connection.call(KV.methods.range, first)).header?.revision ?? 0;
  if (token !== undefined && !(/^\d+$/.test(token) && Number(token) <= newest))
    throw invalid('--token is not a revision of this keyspace: use the token of an earlier watch');
  let revision = Number(token ?? newest);
  if (initial === true && token === undefined) {
    for await (const page of connection.pages({ ...range, revision })) {
      signal.throwIfAborted();
      yield { events: page.keys.map((one) => toChange(one, true)), token: undefined };
    }
  }
  for (;;) {
    try {
      for await (const changes of changesAfter(connection, { range, revision, signal })) {
        revision = Number(changes.token);
        yield changes;
      }
    } catch (error) {
      if (!TRANSIENT.includes(MatrixError.from(error).code)) throw error;
    }
    await setTimeout(RETRY_MS, undefined, { signal });
  }
}

async function* changesAfter(
  connection: KeyspaceConnection,
  start: { readonly range: KeyRange; readonly revision: number; readonly signal: AbortSignal },
): AsyncGenerator<Changes> {
  let { revision } = start;
  using stream = await connection.watch(PROGRESS_MS);
  using _abort = addAbortListener(start.signal, () => stream[Symbol.dispose]());
  const value = { ...etcdRangeOf(start.range), startRevision: revision + 1, fragment: true };
  stream.send({ requestUnion: { case: 'createRequest', value } });
  const askForProgress = (): void =>
    stream.send({ requestUnion: { case: 'progressRequest', value: {} } });
  const next = async (): Promise<WatchResponse> => {
    using _timer = setInterval(askForProgress, PROGRESS_MS);
    return await stream.next();
  };
  for (let found: KeyspaceKey[] = []; ;) {
    const response = await next();
    if (response.canceled) throw cancellation(response);
    found = found.concat(response.events.map(({ kv }) => must(kv, 'An event must have a key')));
    if (response.fragment) continue;
    const reached = found.at(-1)?.modRevision ?? response.header?.revision ?? 0;
    if (!response.created) revision = Math.max(revision, reached);
    yield { events: found.map((one) => toChange(one, false)), token: String(revision) };
    found = [];
  }
}

function cancellation({ compactRevision, cancelReason }: WatchResponse): MatrixError {
  if (compactRevision > 0) {
    const text = `The keyspace has compacted the changes before revision ${compactRevision}`;
    return new MatrixError('HISTORY_GONE', `${text}: start again with --initial and no --token`);
  }
  const code = /denied|user name/.test(cancelReason) ? 'PERMISSION_DENIED' : 'INTERNAL';
  return new MatrixError(code, `The keyspace has ended the watch (${cancelReason})`);
}

/** A deleted key has version 0. */
function toChange({ key, value, version }: KeyspaceKey, isInitial: boolean): Change {
  return { type: version === 0 ? 'delete' : 'put', key, value, version, isInitial };
}

function rangeOf({ key, prefix, start = EMPTY, end = EMPTY }: WatchedRange): KeyRange {
  const bytes = (given: string | Uint8Array): Uint8Array =>
    typeof given === 'string' ? utf8(given) : given;
  if (key !== undefined) return { start: bytes(key), end: keyAfter(bytes(key)) };
  if (prefix !== undefined) return { start: bytes(prefix), end: prefixEnd(bytes(prefix)) };
  const range = { start: bytes(start), end: bytes(end) };
  if (isEmptyRange(range)) throw invalid('The range is empty: --start must be below --end');
  return range;
}
