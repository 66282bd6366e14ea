// `KeyspaceService` over the HTTP API. A delete, and a create without a source, are not retried
// once they may have taken effect, because the retry would fail or delete a successor.

import {
  decodeKeyspaceLeases,
  decodeKeyspacePage,
  encodeKeyspaceContent,
  readKeyspaceStatus,
  readKeyspaceSurvey,
} from '../../lib/api/keyspace/keyspace-codec.ts';
import { checkKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import type {
  KeyspaceService,
  KeyspaceSettings,
  KeyspaceStatus,
} from '../../lib/api/keyspace/keyspace-service.ts';
import type { WaitLimit } from '../../lib/kernel/budget.ts';
import { EMPTY } from '../../lib/kernel/bytes.ts';
import { type Clock, SystemClock } from '../../lib/kernel/clock.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { objectsIn, stringIn } from '../../lib/kernel/json-reader.ts';
import { decode, decodeJson, percentEncoded } from '../http/api.ts';
import type { Target } from '../http/endpoints.ts';
import { stickyCaller } from '../http/http-caller.ts';

const PATH = '/v1/keyspaces';
const IDEMPOTENT_POST = { method: 'POST', isIdempotent: true } as const;
const NO_INHERITANCE =
  'Restoring client authorities or the read-only mode needs cluster version 18: upgrade all nodes first';

/** Deadlines are times on `clock`. */
export function httpKeyspaceService(
  target: Target,
  clock: Pick<Clock, 'now'> = new SystemClock(),
): KeyspaceService {
  const call = stickyCaller(target, clock);
  const get = (path: string, limit: WaitLimit): Promise<Uint8Array> =>
    call({ method: 'GET', path }, limit);
  const service: KeyspaceService = {
    list: async (limit) => {
      const body = await get(PATH, limit);
      return decodeJson(body, (json) => objectsIn(json, 'keyspaces').map(readKeyspaceStatus));
    },
    survey: async (limit) =>
      decodeJson(await get(`${PATH}?partial=true`, limit), readKeyspaceSurvey),
    status: async (name, limit) => statusOf(await get(pathOf(name), limit)),
    create: async (request, limit) => {
      const { name, from, replace, restores, clientAuthorities, readOnly, owner, ...settings } =
        request;
      const source = from && { source: from.source, revision: from.revision };
      const body = JSON.stringify({
        name,
        ...settingsIn(settings),
        from: source,
        ...(replace && { replace }),
        restores,
        clientAuthorities,
        readOnly,
        owner,
      });
      const isIdempotent = from !== undefined;
      try {
        return statusOf(await call({ method: 'POST', path: PATH, body, isIdempotent }, limit));
      } catch (error) {
        // A node of 0.2.0 must have the same effect as a newer one below cluster version 18.
        const { text } = MatrixError.from(error);
        if (!/^Unknown field "(restores|clientAuthorities|readOnly|owner)"/.test(text)) throw error;
        if (clientAuthorities || readOnly || owner)
          throw new MatrixError('UNSUPPORTED', NO_INHERITANCE);
        return await service.create(
          { name, ...settings, ...(from && { from }), ...(replace && { replace }) },
          limit,
        );
      }
    },
    configure: async (
      { name, readOnly, authEnabled, clientAuthorities, owner, revokeLogins, ...settings },
      limit,
    ) => {
      const modes = { readOnly, authEnabled, clientAuthorities, owner, revokeLogins };
      const body = JSON.stringify({ ...settingsIn(settings), ...modes });
      const path = `${pathOf(name)}/configure`;
      return statusOf(await call({ ...IDEMPOTENT_POST, path, body }, limit));
    },
    delete: async (name, limit) => {
      await call({ method: 'DELETE', path: pathOf(name) }, limit);
    },
    giveUp: async (name, limit) => {
      await call({ method: 'POST', path: `${pathOf(name)}/give-up` }, limit);
    },
    read: async ({ name, after }, limit) => {
      const query = after && `?revision=${after.revision}&after=${percentEncoded(after.lastKey)}`;
      const body = await get(`${pathOf(name)}/keys${query ?? ''}`, limit);
      return decode(() => decodeKeyspacePage(body));
    },
    leases: async (name, limit) => {
      const body = await get(`${pathOf(name)}/leases`, limit);
      return decode(() => decodeKeyspaceLeases(body));
    },
    users: (name, limit) => get(`${pathOf(name)}/users`, limit),
    authorities: async (name, limit) => {
      const body = await get(`${pathOf(name)}/authorities`, limit);
      return decodeJson(body, (json) => stringIn(json, 'clientAuthorities'));
    },
    load: async ({ name, source, ...content }, limit) => {
      const path = `${pathOf(name)}/load?source=${encodeURIComponent(source)}`;
      await call({ ...IDEMPOTENT_POST, path, body: encodeKeyspaceContent(content) }, limit);
    },
    amend: async ({ name, source, sequence, revision, ...content }, limit) => {
      const query = `source=${encodeURIComponent(source)}&sequence=${sequence}&revision=${revision}`;
      const path = `${pathOf(name)}/amend?${query}`;
      await call({ ...IDEMPOTENT_POST, path, body: encodeKeyspaceContent(content) }, limit);
    },
    readLoaded: async ({ name, source, lastKey }, limit) => {
      const path = `${pathOf(name)}/loaded?source=${encodeURIComponent(source)}&after=${percentEncoded(lastKey)}`;
      const body = await get(path, limit);
      return decode(() => decodeKeyspacePage(body));
    },
    discard: async ({ name, source }, limit) => {
      const path = `${pathOf(name)}/discard?source=${encodeURIComponent(source)}`;
      await call({ ...IDEMPOTENT_POST, path }, limit);
    },
    open: async ({ name, source, users = EMPTY }, limit) => {
      const path = `${pathOf(name)}/open?source=${encodeURIComponent(source)}`;
      await call({ ...IDEMPOTENT_POST, path, ...(users.length > 0 && { body: users }) }, limit);
    },
  };
  return service;
}

/** Validates the name, because one such as `..` would select another route. */
function pathOf(name: string): string {
  return `${PATH}/${checkKeyspaceName(name)}`;
}

/** Keeps only the settings, because a node rejects other fields. */
function settingsIn(settings: Partial<KeyspaceSettings>): object {
  const { quotaBytes, retentionMs, maxRequestBytes, maxTxnOps } = settings;
  return { quotaBytes, retentionMs, maxRequestBytes, maxTxnOps };
}

function statusOf(body: Uint8Array): KeyspaceStatus {
  return decodeJson(body, readKeyspaceStatus);
}
