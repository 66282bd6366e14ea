// Validates and parses the API server's responses: objects and errors.

import { reasonOf } from '../../lib/kernel/error-text.ts';
import { isObject, type JsonObject, parseObjectOrEmpty } from '../../lib/kernel/json-reader.ts';
import { type Kind, KubeError, type ReadOptions } from './kube-client.ts';
import type { KubeObject } from './objects.ts';

/** How much to quote of an error body that is not a Status object, such as a proxy's error page. */
const FOREIGN_TEXT_MAX = 200;

/**
 * Removes `managedFields` by default, because they make up half of an object and are rarely needed.
 * List items do not state their kind, so the requested kind is filled in.
 */
export function readObject(value: unknown, kind: Kind, options: ReadOptions = {}): KubeObject {
  const metadata = isObject(value) ? value['metadata'] : undefined;
  if (!isObject(value) || !isObject(metadata) || typeof metadata['name'] !== 'string') {
    throw new KubeError(`The API server's response is not a ${kind.kind}`, { status: 0 });
  }
  const { managedFields: _, ...stripped } = metadata;
  const kept = options.withManagedFields === true ? metadata : stripped;
  return {
    ...value,
    apiVersion: kind.apiVersion,
    kind: kind.kind,
    // The name was checked above, and the API server validates the rest of the metadata.
    metadata: kept as unknown as KubeObject['metadata'],
  };
}

export function parseResponse(text: string): JsonObject {
  try {
    const value: unknown = JSON.parse(text);
    if (isObject(value)) return value;
  } catch (error) {
    const message = `The API server's response is not valid JSON: ${reasonOf(error)}`;
    throw new KubeError(message, { status: 0, cause: error });
  }
  throw new KubeError("The API server's response is not a JSON object", { status: 0 });
}

/** Converts an error response. `what` describes the request, such as `GET /api/v1/pods`. */
export function responseError(
  what: string,
  response: {
    readonly status: number;
    readonly text: string;
    readonly retryAfter?: string | undefined;
  },
): KubeError {
  const body = parseObjectOrEmpty(response.text);
  const message = typeof body['message'] === 'string' ? body['message'] : undefined;
  const details = isObject(body['details']) ? body['details'] : {};
  const retryAfterSeconds = Number(response.retryAfter ?? details['retryAfterSeconds']);
  const cause = message ?? response.text.trim().slice(0, FOREIGN_TEXT_MAX);
  return new KubeError(`${what} was rejected with status ${response.status}: ${cause}`, {
    status: response.status,
    reason: typeof body['reason'] === 'string' ? body['reason'] : '',
    retryAfterMs: retryAfterSeconds > 0 ? retryAfterSeconds * 1000 : undefined,
  });
}

/** Wraps a transport error. A KubeError is more specific and is returned unchanged. */
export function transportError(what: string, error: unknown): KubeError {
  if (error instanceof KubeError) return error;
  return new KubeError(`${what} failed: ${reasonOf(error)}`, { status: 0, cause: error });
}

/** A watch responds with 200 and reports later errors as a Status object in its stream. */
export function watchError(what: string, status: unknown): KubeError {
  const code = isObject(status) && typeof status['code'] === 'number' ? status['code'] : 0;
  return responseError(what, { status: code, text: JSON.stringify(status) ?? '' });
}
