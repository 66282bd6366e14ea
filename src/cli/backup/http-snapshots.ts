// Implements `ClusterSnapshotService` over the HTTP API. A call tries each endpoint at most once,
// starting with the one that succeeded last. A node's error ends the call unless it advises another
// node, because the caller decides whether to pause the writes again or to read another store.

import type { CallOptions } from '../../lib/backup/api/call-options.ts';
import {
  ACCEPT_KEYSPACES_HEADER,
  ACCEPT_TTLS_HEADER,
  DONE_SHARDS_MAX,
  decodePage,
  parseSnapshot,
} from '../../lib/backup/api/snapshot-codec.ts';
import type { ClusterSnapshotService } from '../../lib/backup/api/snapshot-service.ts';
import { view } from '../../lib/kernel/bytes.ts';
import { type Clock, SystemClock } from '../../lib/kernel/clock.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { decode, percentEncoded } from '../http/api.ts';
import { type Target, unreachableError } from '../http/endpoints.ts';
import { type ApiRequest, attempt, type Failure } from '../http/http-attempt.ts';

const PATH = '/v1/snapshots';
const ATTEMPT_MS_MIN = 500;

/** Deadlines are times on `clock`. */
export function httpSnapshotService(
  target: Target,
  clock: Clock = new SystemClock(),
): ClusterSnapshotService {
  const call = rotatingCaller(target, clock);
  const pathOf = (id: string): string => `${PATH}/${encodeURIComponent(id)}`;
  return {
    create: async ({ isPerShard, pauseMaxMs }, options) => {
      const body = JSON.stringify({ perShard: isPerShard, pauseMaxMs });
      const headers = { [ACCEPT_KEYSPACES_HEADER]: 'true' };
      const response = await call({ method: 'POST', path: PATH, headers, body }, options);
      return decode(() => parseSnapshot(view(response).toString('utf8')));
    },
    read: async ({ id, shardId, storeId, start }, options) => {
      const query = `store=${storeId}&start=${percentEncoded(start)}`;
      const path = `${pathOf(id)}/shards/${shardId}?${query}`;
      const headers = { [ACCEPT_TTLS_HEADER]: 'true' };
      const response = await call({ method: 'GET', path, headers }, options);
      return decode(() => decodePage(response));
    },
    renew: async (id, doneShardIds, options) => {
      for (let at = 0; at === 0 || at < doneShardIds.length; at += DONE_SHARDS_MAX) {
        const body = JSON.stringify({ doneShardIds: doneShardIds.slice(at, at + DONE_SHARDS_MAX) });
        await call({ method: 'POST', path: `${pathOf(id)}/renew`, body }, options);
      }
    },
    release: async (id, options) => {
      await call({ method: 'DELETE', path: pathOf(id) }, options);
    },
  };
}

function rotatingCaller(target: Target, clock: Clock) {
  const { ca, keyPair, token } = target;
  /** In the order in which they are tried. One that fails moves to the end. */
  let order = target.endpoints;
  return async (request: ApiRequest, { deadline, signal }: CallOptions): Promise<Uint8Array> => {
    const endpoints = order;
    const failures: Failure[] = [];
    for (const endpoint of endpoints) {
      // Leaves time for the next endpoint if this one hangs.
      const totalMs = deadline - clock.now();
      const shareMs = endpoint === endpoints.at(-1) ? totalMs : totalMs / 2;
      const timeoutMs = Math.max(ATTEMPT_MS_MIN, Math.ceil(shareMs));
      const options = { endpoint, ca, keyPair, token, timeoutMs, totalMs };
      const result = await attempt({ ...request, signal }, options);
      if ('status' in result) return result.body;
      // A node that responds may still be cut off from its peers.
      order = [...order.filter((other) => other !== endpoint), endpoint];
      if (result.isFromNode === true && result.error.retry !== 'elsewhere') throw result.error;
      failures.push(result);
      if (clock.now() >= deadline) break;
    }
    const sent = failures.findLast(({ isSent }) => isSent)?.error;
    if (sent === undefined) throw unreachableError(target, failures);
    // Every call may be repeated. A snapshot whose response was lost expires with its lease.
    throw new MatrixError('UNAVAILABLE', sent.text, { cause: sent });
  };
}
