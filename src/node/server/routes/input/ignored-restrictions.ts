// Rejects a write whose request has a condition, a lifetime or a dry run that its route would
// ignore. Most routes accept only the parameters and fields that they know, so this is for headers,
// and for the routes that have always accepted anything.

import {
  conditionAdvice,
  rejectIgnoredRestrictions,
  type WriteCall,
} from '../../../../lib/api/kv/restrictions.ts';
import { view } from '../../../../lib/kernel/bytes.ts';
import { invalid, type MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Headers, Route } from '../route.ts';
import { parseJsonObject } from './json-body.ts';

const TAG_HEADERS = ['if-match', 'if-none-match'];
/** A fixed list, because proxies add headers with all kinds of names, such as X-Version. */
const UNSUPPORTED_HEADERS = ['if', 'if-version', 'if-absent', 'ttl', 'ttl-ms', 'lease', 'dry-run']
  .flatMap((name) => [name, `x-${name}`])
  .concat(TAG_HEADERS.map((name) => `x-${name}`));

const USE_KV = 'use PUT /v1/kv/{key} with ?ttl= or ?lease=';
const NO_DRY_RUN = { dryRun: 'it has no dry run' };

export const LEGACY_WRITE: WriteCall = {
  name: 'This route',
  applies: ['key', 'value'],
  rejects: {
    ...conditionAdvice('use the header If-Match or If-None-Match'),
    ttlMs: USE_KV,
    lease: USE_KV,
    ...NO_DRY_RUN,
  },
};

const ADMIN_WRITE: WriteCall = {
  name: 'This route',
  applies: [],
  rejects: {
    ...conditionAdvice('it takes no condition'),
    ttlMs: 'its effect does not expire',
    limit: 'it takes no limit',
    ...NO_DRY_RUN,
  },
};

export function checkWriteHeaders(route: Route, headers: Headers): void {
  const isGiven = (name: string): boolean => headers[name] !== undefined;
  if (route.isConditional !== true && TAG_HEADERS.some(isGiven)) {
    const advice =
      'only a put or delete of one key does, and a touch or the entry of a batch takes "if"';
    throw invalid(`This route does not accept precondition headers: ${advice}`);
  }
  // If-Match takes precedence (RFC 9110, 13.1.4).
  if (isGiven('if-unmodified-since') && !isGiven('if-match')) {
    throw unsupported('if-unmodified-since', 'keys have versions instead of modification times');
  }
  const other = UNSUPPORTED_HEADERS.find(isGiven);
  if (other !== undefined) throw unsupported(other, 'see /v1/openapi.yaml for the parameters');
}

/** Rejects restrictions in an admin request's body. A non-JSON-object body is read as a form. */
export function checkAdminBody(body: Uint8Array): void {
  rejectIgnoredRestrictions(fieldsOf(body), ADMIN_WRITE);
}

function fieldsOf(body: Uint8Array): object {
  try {
    return parseJsonObject(body);
  } catch {
    return Object.fromEntries(new URLSearchParams(view(body).toString()));
  }
}

function unsupported(header: string, advice: string): MatrixError {
  const text = `This route does not support the header ${header}: ${advice}`;
  return invalid(text);
}
