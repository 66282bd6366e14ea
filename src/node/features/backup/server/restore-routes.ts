// `/v1/restore`: the calls through which `mkv restore` fills a new cluster. All are idempotent.

import type { Restore } from '../../../../lib/api/admin/activity.ts';
import { KEY_BYTES_MAX, VALUE_BYTES_CEILING } from '../../../../lib/api/kv/kv-limits.ts';
import type { Policy } from '../../../../lib/auth/policy.ts';
import { POLICY_LIMITS } from '../../../../lib/auth/policy-limits.ts';
import { readPolicyJson } from '../../../../lib/backup/api/policy-json.ts';
import { type RestoreService, SPLIT_KEYS_MAX } from '../../../../lib/backup/api/restore-service.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { numberIn } from '../../../../lib/kernel/json-reader.ts';
import { bytesToJson } from '../../../../lib/wire/byte-json.ts';
import { KEY_BODY_BYTES_MAX } from '../../../server/limits.ts';
import { boundOf, bytesFromJson } from '../../../server/routes/input/byte-text.ts';
import {
  allowFields,
  objectsField,
  parseFields,
  parseJsonObject,
} from '../../../server/routes/input/json-body.ts';
import {
  emptyResponse,
  GET,
  jsonResponse,
  POST,
  type Route,
  type RouteRequest,
} from '../../../server/routes/route.ts';

/** The largest entry that any cluster's backup can hold: a key, a value, their lengths, a TTL. */
export const ENTRY_BYTES_CEILING = KEY_BYTES_MAX + VALUE_BYTES_CEILING + 16;
/** The JSON of a permission takes at most four times the bytes that it counts in the policy. */
const POLICY_BODY_BYTES_MAX = 4 * POLICY_LIMITS.bytesMax;
/** A permission counts at least 16 bytes, and has three elements. */
const POLICY_ELEMENTS_MAX = POLICY_LIMITS.bytesMax / 4;

interface Step extends Pick<Route, 'path' | 'summary' | 'bodyBytesMax'> {
  run(backupId: string, request: RouteRequest): Promise<void>;
}

export function restoreRoutes(service: RestoreService): Route[] {
  return [
    {
      ...GET,
      path: '/v1/restore',
      permission: 'monitor',
      summary: 'Whether the cluster is empty, in use, being restored or restored',
      handle: async ({ context }) =>
        jsonResponse((await service.status(context)) satisfies Restore),
    },
    {
      ...GET,
      path: '/v1/restore/count',
      permission: 'admin',
      summary: 'Counts the restored keys: ?backupId=&start=&end=',
      query: ['backupId', 'start', 'end'],
      handle: async ({ query, context }) => {
        const range = { start: boundOf(query, 'start'), end: boundOf(query, 'end') };
        const { count, next } = await service.count(query.requiredText('backupId'), range, context);
        return jsonResponse({ count, ...(next && bytesToJson({ next }, 'base64')) });
      },
    },
    ...stepsOf(service).map(stepRoute),
  ];
}

function stepsOf(service: RestoreService): readonly Step[] {
  return [
    {
      path: '/v1/restore/begin',
      summary: 'Closes a new cluster to clients: ?backupId= {"versionFloor":1000}',
      bodyBytesMax: 1024,
      run: (backupId, { body, context, audit }) => {
        // `mkv` of 0.2.0 sends `hasTtls`, which has no effect.
        const json = parseFields(body, ['versionFloor', 'hasTtls']);
        const versionFloor = validated(() => numberIn(json, 'versionFloor'));
        audit({ versionFloor });
        return service.begin({ backupId, versionFloor }, context);
      },
    },
    {
      path: '/v1/restore/split',
      summary: 'Splits the shards of a restore: ?backupId= {"keys":[{"key":"m"}]}',
      bodyBytesMax: SPLIT_KEYS_MAX * KEY_BODY_BYTES_MAX,
      run: (backupId, { body, context }) => service.split(backupId, readSplitKeys(body), context),
    },
    {
      path: '/v1/restore/load',
      summary: 'Stores the keys and values in the body: ?backupId=',
      // This exceeds the cluster's value limit, so that the error can name the key and the remedy.
      bodyBytesMax: ENTRY_BYTES_CEILING,
      run: (backupId, { body, context }) => service.load(backupId, body, context),
    },
    {
      path: '/v1/restore/policy',
      summary: 'Adds the roles, users and tokens of a backup: ?backupId=',
      bodyBytesMax: POLICY_BODY_BYTES_MAX,
      run: (backupId, { body, context, audit }) => {
        const policy = readPolicy(body);
        const { roles, users, tokens } = policy;
        audit({ roleCount: roles.length, userCount: users.length, tokenCount: tokens.length });
        return service.loadPolicy(backupId, policy, context);
      },
    },
    {
      path: '/v1/restore/finish',
      summary: 'Opens the restored cluster to clients: ?backupId=',
      bodyBytesMax: 0,
      run: (backupId, { context }) => service.finish(backupId, context),
    },
  ];
}

function stepRoute({ run, ...step }: Step): Route {
  return {
    ...POST,
    ...step,
    permission: 'admin',
    query: ['backupId'],
    handle: async (request) => {
      const backupId = request.query.requiredText('backupId');
      await run(backupId, request);
      request.audit({ backupId });
      return emptyResponse(204);
    },
  };
}

function readSplitKeys(body: Uint8Array): readonly Uint8Array[] {
  const json = parseFields(body, ['keys'], { listItemsMax: SPLIT_KEYS_MAX });
  return objectsField(json, 'keys').map((item) => {
    allowFields(item, ['key', 'encoding']);
    return bytesFromJson(item, ['key']).key;
  });
}

function readPolicy(body: Uint8Array): Policy {
  const json = parseJsonObject(body, { elementsMax: POLICY_ELEMENTS_MAX });
  return validated(() => readPolicyJson(json));
}

function validated<Value>(read: () => Value): Value {
  try {
    return read();
  } catch (error) {
    const text = `Body is invalid: ${MatrixError.from(error).text}`;
    throw new MatrixError('INVALID_ARGUMENT', text, { cause: error });
  }
}
