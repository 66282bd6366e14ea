// The JSON form of a batch, which `POST /v1/batch` and `mkv batch` read:
// `{"writes":[{"type":"put","key":"a","value":"1","if":"absent"}, ...]}`. `if` is "absent",
// "present" or the version that the key must have. A put may have `ttlMs`, `lease` or `keepTtl`.
// Bytes are encoded as in `byte-json.ts`.

import { BATCH_WRITES_MAX } from '../../../../lib/api/kv/batches.ts';
import { COUNTER_RULE, parseCounter } from '../../../../lib/api/kv/counters.ts';
import type {
  BatchEntry,
  BatchResult,
  KeyIncrement,
  KeyTouch,
  Lifetime,
  Precondition,
} from '../../../../lib/api/kv/kv-types.ts';
import { parseLeaseId } from '../../../../lib/api/kv/lease-id.ts';
import type { RangeCheck } from '../../../../lib/api/kv/reads.ts';
import { toHex } from '../../../../lib/kernel/bytes.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { JsonObject } from '../../../../lib/kernel/json-reader.ts';
import { bytesToJson, type Encoding } from '../../../../lib/wire/byte-json.ts';
import { bytesFromJson } from '../../../server/routes/input/byte-text.ts';
import {
  allowFields,
  flagField,
  idField,
  objectsField,
  parseFields,
  stringField,
} from '../../../server/routes/input/json-body.ts';
import { checkLifetime } from './request-limits.ts';

/** An entry has up to 7 fields. */
const JSON_LIMITS = { listItemsMax: BATCH_WRITES_MAX, elementsMax: 9 * BATCH_WRITES_MAX };

export function parseBatch(body: Uint8Array): readonly (BatchEntry | RangeCheck)[] {
  const json = parseFields(body, ['writes'], JSON_LIMITS);
  return objectsField(json, 'writes').map((write, at) => {
    try {
      return parseWrite(write);
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      const text = `Write ${at + 1} of the batch is invalid: ${error.text}`;
      throw new MatrixError(error.code, text, { cause: error });
    }
  });
}

/** A counter is a string, because many JSON parsers round numbers above 2^53. */
export function batchResultToJson({ applied, results }: BatchResult): object {
  return { applied, results: results.map((one) => ({ ...one, value: one.value?.toString() })) };
}

export function rangeCheckToJson(check: RangeCheck, encoding: Encoding): object {
  const { type, start, end, digest } = check;
  return { type, ...bytesToJson({ start, end }, encoding), digest: toHex(digest) };
}

export function parseIncrement(json: JsonObject): KeyIncrement {
  allowFields(json, ['key', 'encoding', 'by', 'ttlMs']);
  const given = Object.hasOwn(json, 'by') ? json['by'] : 1;
  const by =
    typeof given === 'string' || Number.isSafeInteger(given)
      ? parseCounter(String(given))
      : undefined;
  if (by === undefined)
    throw invalid(`Field "by" is not ${COUNTER_RULE}: above 2^53, use a string`);
  return { type: 'increment', ...bytesFromJson(json, ['key']), by, ...lifetimeIn(json) };
}

export function parseTouch(json: JsonObject): KeyTouch {
  allowFields(json, ['key', 'encoding', 'if', 'ttlMs']);
  if (!Object.hasOwn(json, 'ttlMs'))
    throw invalid('Field "ttlMs" is missing: set it to null to remove the TTL');
  const lifetime = json['ttlMs'] === null ? {} : lifetimeIn(json);
  return { type: 'touch', ...bytesFromJson(json, ['key']), ...preconditionIn(json), ...lifetime };
}

function parseWrite(json: JsonObject): BatchEntry | RangeCheck {
  const type = stringField(json, 'type');
  switch (type) {
    case 'put':
      allowFields(json, ['type', 'key', 'value', 'encoding', 'if', 'ttlMs', 'lease', 'keepTtl']);
      return {
        type,
        ...bytesFromJson(json, ['key', 'value']),
        ...preconditionIn(json),
        ...lifetimeIn(json),
      };
    case 'delete':
      allowFields(json, ['type', 'key', 'encoding', 'if']);
      return { type, ...bytesFromJson(json, ['key']), ...preconditionIn(json) };
    case 'increment': {
      const { type: _, ...fields } = json;
      return parseIncrement(fields);
    }
    case 'check': {
      allowFields(json, ['type', 'key', 'encoding', 'if']);
      const { precondition } = preconditionIn(json);
      if (precondition === undefined) throw invalid('Field "if" is missing, which a check needs');
      return { type, ...bytesFromJson(json, ['key']), precondition };
    }
    case 'check-range': {
      allowFields(json, ['type', 'start', 'end', 'encoding', 'digest']);
      const digest = stringField(json, 'digest');
      if (!/^[0-9a-f]{64}$/.test(digest))
        throw invalid('Field "digest" is not 64 hex digits: take the check from POST /v1/read');
      return { type, ...bytesFromJson(json, ['start', 'end']), digest: Buffer.from(digest, 'hex') };
    }
    default:
      throw invalid(
        `Field "type" is ${JSON.stringify(type)}, expected put, delete, increment, check or check-range`,
      );
  }
}

function lifetimeIn(json: JsonObject): Lifetime {
  const lifetime = {
    ...(Object.hasOwn(json, 'ttlMs') && { ttlMs: idField(json, 'ttlMs') }),
    ...(Object.hasOwn(json, 'lease') && { lease: parseLeaseId(stringField(json, 'lease')) }),
    ...(flagField(json, 'keepTtl') && { keepTtl: true as const }),
  };
  checkLifetime(lifetime);
  return lifetime;
}

function preconditionIn(json: JsonObject): { precondition?: Precondition } {
  if (!Object.hasOwn(json, 'if')) return {};
  const condition = json['if'];
  if (condition === 'absent' || condition === 'present')
    return { precondition: { type: condition } };
  if (typeof condition === 'number') {
    return { precondition: { type: 'version', version: idField(json, 'if') } };
  }
  // A nested value can be too large or too deep to quote.
  const isNested = typeof condition === 'object' && condition !== null;
  const found = isNested ? 'a list or an object' : JSON.stringify(condition);
  throw invalid(`Field "if" is ${found}, expected absent, present or a version`);
}
