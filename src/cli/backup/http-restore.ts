// `RestoreService` over the HTTP API. Every call is idempotent, so it moves on to the next node
// after any failure that a retry can cure.

import type { CountResult } from '../../lib/api/kv/kv-types.ts';
import { toBase64 } from '../../lib/backup/api/base64.ts';
import type { CallOptions } from '../../lib/backup/api/call-options.ts';
import { policyToJson } from '../../lib/backup/api/policy-json.ts';
import type { RestoreService, RestoreStatus } from '../../lib/backup/api/restore-service.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import { type JsonObject, numberIn, stringIn } from '../../lib/kernel/json-reader.ts';
import { decodeJson, percentEncoded } from '../http/api.ts';
import type { Target } from '../http/endpoints.ts';
import { stickyCaller } from '../http/http-caller.ts';

/** The deadlines of the calls refer to `clock`. */
export function httpRestoreService(target: Target, clock: Pick<Clock, 'now'>): RestoreService {
  const call = stickyCaller(target, clock);
  const post = async (path: string, body: string | Uint8Array, options: CallOptions) => {
    await call({ method: 'POST', path, body, isIdempotent: true }, options);
  };
  return {
    status: async (options) =>
      decodeJson(await call({ method: 'GET', path: '/v1/restore' }, options), readStatus),
    begin: ({ backupId, versionFloor }, options) =>
      post(pathOf('begin', backupId), JSON.stringify({ versionFloor }), options),
    split: (backupId, keys, options) => {
      const items = keys.map((key) => ({ key: toBase64(key), encoding: 'base64' }));
      return post(pathOf('split', backupId), JSON.stringify({ keys: items }), options);
    },
    load: (backupId, entries, options) => post(pathOf('load', backupId), entries, options),
    count: async (backupId, { start, end }, options) => {
      const range = `start=${percentEncoded(start)}&end=${percentEncoded(end)}`;
      const path = `${pathOf('count', backupId)}&${range}`;
      return decodeJson(await call({ method: 'GET', path }, options), readCount);
    },
    loadPolicy: (backupId, policy, options) =>
      post(pathOf('policy', backupId), JSON.stringify(policyToJson(policy)), options),
    finish: (backupId, options) => post(pathOf('finish', backupId), '', options),
  };
}

function pathOf(step: string, backupId: string): string {
  return `/v1/restore/${step}?backupId=${encodeURIComponent(backupId)}`;
}

function readStatus(json: JsonObject): RestoreStatus {
  const state = stringIn(json, 'state');
  const awaited = json['awaited'] === true && { awaited: true as const };
  if (state === 'empty' || state === 'in-use') return { state, ...awaited };
  if (state === 'restoring' || state === 'finishing' || state === 'restored') {
    return { state, backupId: stringIn(json, 'backupId'), ...awaited };
  }
  throw new Error(`"state" is ${JSON.stringify(state)}`);
}

function readCount(json: JsonObject): CountResult {
  const count = numberIn(json, 'count');
  return 'next' in json
    ? { count, next: Buffer.from(stringIn(json, 'next'), 'base64') }
    : { count };
}
