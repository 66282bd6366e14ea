// `ChangeService` over the HTTP API.

import {
  type ChangeService,
  CLUSTER_IDENTITY,
  decodeChangePage,
  KEYSPACE_HEAD,
} from '../../lib/api/keyspace/change-service.ts';
import { checkKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import type { WaitLimit } from '../../lib/kernel/budget.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import { checked } from '../../lib/kernel/json-shape.ts';
import { decode, decodeJson } from '../http/api.ts';
import type { Target } from '../http/endpoints.ts';
import { stickyCaller } from '../http/http-caller.ts';

/** Deadlines are times on `clock`. */
export function httpChangeService(target: Target, clock: Pick<Clock, 'now'>): ChangeService {
  const send = stickyCaller(target, clock);
  const get = (name: string, route: string, limit: WaitLimit): Promise<Uint8Array> =>
    send({ method: 'GET', path: `/v1/keyspaces/${checkKeyspaceName(name)}/${route}` }, limit);
  return {
    identify: async (name, limit) => {
      const body = await get(name, 'cluster', limit);
      return decodeJson(body, (json) => checked(json, CLUSTER_IDENTITY));
    },
    head: async (name, limit) => {
      const body = await get(name, 'head', limit);
      return decodeJson(body, (json) => checked(json, KEYSPACE_HEAD));
    },
    read: async ({ name, from, lastRevision, epoch }, limit) => {
      const query = `revision=${from.revision}&skip=${from.subRevision}&last=${lastRevision}`;
      const check = epoch === undefined ? '' : `&epoch=${encodeURIComponent(epoch)}`;
      const body = await get(name, `changes?${query}${check}`, limit);
      return decode(() => decodeChangePage(body));
    },
  };
}
