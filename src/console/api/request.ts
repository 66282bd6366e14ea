// Calls the HTTP API of the node that served the console.

import { IS_ENCRYPTED, storedToken } from './token.ts';

export class ApiError extends Error {
  /** The API's error code, or `UNREACHABLE` if no response came from the node. */
  readonly code: string;
  /** True if a write may have been applied. */
  readonly isOutcomeUnknown: boolean;

  constructor(message: string, details: { code: string; isOutcomeUnknown: boolean }) {
    super(message);
    this.code = details.code;
    this.isOutcomeUnknown = details.isOutcomeUnknown;
  }
}

interface Call {
  readonly method?: 'GET' | 'POST' | 'DELETE';
  readonly body?: unknown;
  readonly timeoutMs?: number;
  /** Replaces the stored token. */
  readonly token?: string;
  /** Calls etcd's JSON gateway for this keyspace. The path then follows `/v3/`. */
  readonly keyspace?: string;
}

const TIMEOUT_MS = 10_000;
/** The time for the transfer, on top of the time that the node may take. */
const TRANSFER_MS = 4_000;
const REJECTION_EVENT = 'matrixkv-rejection';

/** `path` follows `/v1/`. The URL is relative, because a proxy may add a path prefix. */
export async function request<T>(path: string, call: Call = {}): Promise<T> {
  const signal = AbortSignal.timeout((call.timeoutMs ?? TIMEOUT_MS) + TRANSFER_MS);
  const response = await send(path, call, signal);
  return await response.json().catch(() => {
    throw unreachable(call);
  });
}

/** Resolves when the headers of a successful response have arrived. */
export async function send(path: string, call: Call, signal: AbortSignal): Promise<Response> {
  const { method = 'GET', body, keyspace, timeoutMs = TIMEOUT_MS, token = storedToken() } = call;
  let status: number | undefined;
  let failure: { error?: string; code?: string; outcome?: string; message?: string } | null = null;
  try {
    const response = await fetch(`../${keyspace === undefined ? 'v1' : 'v3'}/${path}`, {
      method,
      headers: {
        'content-type': 'application/json',
        'x-timeout-ms': String(timeoutMs),
        ...(keyspace && { 'matrixkv-keyspace': keyspace }),
        ...(IS_ENCRYPTED && token !== undefined && { authorization: `Bearer ${token}` }),
      },
      body: body === undefined ? null : JSON.stringify(body),
      cache: 'no-store',
      signal,
    });
    if (response.ok) return response;
    status = response.status;
    failure = await response.json();
  } catch {
    // The connection failed, or a proxy responded in place of the node. Both are reported below.
  }
  if (typeof failure?.error === 'string' && typeof failure.code === 'string') {
    // A late response to a previous token must not end the current session.
    if (failure.code === 'UNAUTHENTICATED' && token === storedToken()) {
      dispatchEvent(new CustomEvent(REJECTION_EVENT, { detail: failure.error }));
    }
    const isOutcomeUnknown = method !== 'GET' && failure.outcome !== 'not-applied';
    throw new ApiError(failure.error, { code: failure.code, isOutcomeUnknown });
  }
  // A rejected token is left to the permissions poll, which gets a clearer reason than etcd's.
  if (keyspace !== undefined && typeof failure?.message === 'string') {
    const code = status === 400 || status === 403 ? 'ETCD_DENIED' : 'ETCD';
    throw new ApiError(failure.message, { code, isOutcomeUnknown: false });
  }
  throw unreachable(call, status);
}

export function unreachable({ method = 'GET' }: Call, status?: number): ApiError {
  const message = status ? `A proxy responded with status ${status}` : 'The node does not respond';
  return new ApiError(message, { code: 'UNREACHABLE', isOutcomeUnknown: method !== 'GET' });
}

/** Calls `listener` when the node rejects the credentials. Returns a function that removes it. */
export function onRejection(listener: (reason: string) => void): () => void {
  const handle = (event: Event): void => {
    if (event instanceof CustomEvent) listener(event.detail);
  };
  addEventListener(REJECTION_EVENT, handle);
  return () => removeEventListener(REJECTION_EVENT, handle);
}

export function hasCode(error: unknown, code: string): boolean {
  return error instanceof ApiError && error.code === code;
}
