// Sends one HTTP request and reads the complete response. It prefers `fetch`, which follows
// redirects and Node's proxy settings. It uses `node:http` for a custom CA and for ports such as
// 10080, which `fetch` does not support, and for credentials, which must never follow a redirect.
// That path connects first, so that a failure to connect proves that nothing was sent.

import { request as startRequest } from 'node:http';
import type { Socket } from 'node:net';
import { assert } from '../../lib/kernel/assert.ts';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { connectPlain } from '../../lib/wire/tcp/connector.ts';
import { trustOnly, verifyingConnector } from '../../lib/wire/tcp/server-trust.ts';
import type { Security } from './endpoints.ts';

const CONNECT_MS_MAX = 10_000;
/**
 * System calls that run before any byte is sent. The error code alone is not enough, because later
 * calls can fail with the same codes.
 */
const CONNECTING: readonly string[] = ['connect', 'getaddrinfo'];
/** The codes of a rejected certificate, which Node reports before it sends the request. */
const UNTRUSTED = /^(?:CERT_|UNABLE_TO_|ERR_TLS_CERT_|INVALID_(?:CA|PURPOSE)$)|SELF_SIGNED_CERT/;

export interface HttpResponse {
  readonly status: number;
  readonly body: Uint8Array;
}

export interface HttpRequest extends Security {
  readonly method: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  /** An aborted exchange fails with the signal's reason. */
  readonly signal: AbortSignal;
  /** Called whenever a part of the body has arrived. */
  readonly onProgress?: () => void;
}

/** No byte of the request was sent, so it certainly had no effect. The message is the reason. */
export class NotConnectedError extends Error {
  override readonly name = 'NotConnectedError';
}

/** Throws a NotConnectedError, the signal's reason, or the error that broke the connection. */
export async function exchange(address: string, request: HttpRequest): Promise<HttpResponse> {
  const url = new URL(address);
  const { ca, keyPair, token } = request;
  assert(token === undefined || url.protocol === 'https:', 'A token requires TLS');
  if ((ca ?? keyPair ?? token) !== undefined) return await exchangeDirectly(url, request);
  let response: Response;
  try {
    // The type of `fetch` excludes views of a SharedArrayBuffer, which no caller passes.
    response = await fetch(url, request as RequestInit);
  } catch (error) {
    if (request.signal.aborted) throw request.signal.reason;
    const cause = innermost(error);
    // fetch rejects a port before it sends anything.
    if (cause.message === 'bad port') return await exchangeDirectly(url, request);
    throw await toFetchFailure(cause, { url, request });
  }
  try {
    return { status: response.status, body: await readBody(response.body ?? [], request) };
  } catch (error) {
    throw request.signal.aborted ? request.signal.reason : innermost(error);
  }
}

function innermost(error: unknown): NodeJS.ErrnoException {
  if (!(error instanceof Error)) return new Error(String(error));
  // The host name resolved to several addresses. The first failure represents them all.
  const inner: unknown = error instanceof AggregateError ? error.errors[0] : error.cause;
  return inner instanceof Error ? innermost(inner) : error;
}

async function toFetchFailure(
  cause: NodeJS.ErrnoException,
  { url, request }: { readonly url: URL; readonly request: HttpRequest },
): Promise<Error> {
  const { code = '', syscall = '' } = cause;
  if (CONNECTING.includes(syscall) || code === 'UND_ERR_CONNECT_TIMEOUT') {
    return new NotConnectedError(code === 'ECONNREFUSED' ? 'connection refused' : code, { cause });
  }
  const isUntrusted = UNTRUSTED.test(code);
  if (!isUntrusted && code !== 'ERR_SSL_WRONG_VERSION_NUMBER') return cause;
  // fetch discards the certificate. A second handshake, without a request, explains the failure.
  const explained = await withConnection(url, { request, use: async () => {} }).catch(
    (error: unknown) => error,
  );
  const isExplained =
    explained instanceof NotConnectedError && /TLS|Certificate|authority/.test(explained.message);
  if (isExplained) return explained;
  // A TLS version error may also occur after the request was sent, so it proves nothing.
  return isUntrusted
    ? new NotConnectedError(`TLS failed: ${cause.message} (${code})`, { cause })
    : cause;
}

async function exchangeDirectly(url: URL, given: HttpRequest): Promise<HttpResponse> {
  const token = await given.token?.();
  const headers = { ...given.headers, ...(token && { authorization: `Bearer ${token}` }) };
  const request = { ...given, headers };
  return await withConnection(url, { request, use: (socket) => send(socket, { url, request }) });
}

async function withConnection<Result>(
  url: URL,
  { request, use }: { readonly request: HttpRequest; use(socket: Socket): Promise<Result> },
): Promise<Result> {
  const connection = new AbortController();
  const close = (): void => connection.abort();
  request.signal.throwIfAborted();
  request.signal.addEventListener('abort', close);
  try {
    const socket = await connect(url, { request, connection });
    return await use(socket);
  } catch (error) {
    throw request.signal.aborted ? request.signal.reason : error;
  } finally {
    request.signal.removeEventListener('abort', close);
    close();
  }
}

async function connect(
  url: URL,
  { request, connection }: { readonly request: HttpRequest; readonly connection: AbortController },
): Promise<Socket> {
  const isTls = url.protocol === 'https:';
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1');
  const port = Number(url.port || (isTls ? 443 : 80));
  const connector = isTls
    ? verifyingConnector(
        trustOnly(await request.ca?.(), await request.keyPair?.()),
        new SystemClock(),
      )
    : connectPlain;
  const timer = setTimeout(() => connection.abort(), CONNECT_MS_MAX);
  try {
    return await connector({ host, port }, connection.signal);
  } catch (cause) {
    const reason = connection.signal.aborted ? 'connection timed out' : reasonOf(cause);
    throw new NotConnectedError(reason, { cause });
  } finally {
    clearTimeout(timer);
  }
}

/** A failed system call is named by its code, because the caller names the address. */
function reasonOf(error: unknown): string {
  const { text, cause } = MatrixError.from(error);
  return cause instanceof Error && 'syscall' in cause && 'code' in cause
    ? String(cause.code)
    : text;
}

function send(
  socket: Socket,
  { url, request }: { readonly url: URL; readonly request: HttpRequest },
): Promise<HttpResponse> {
  const { method, headers, body } = request;
  const path = `${url.pathname}${url.search}`;
  const options = { method, path, headers: { ...headers, host: url.host } };
  return new Promise((resolve, reject) => {
    const sent = startRequest({ ...options, createConnection: () => socket }, (response) => {
      const { statusCode: status = 0 } = response;
      readBody(response, request).then((bytes) => resolve({ status, body: bytes }), reject);
    });
    sent.on('error', reject);
    sent.end(body);
  });
}

async function readBody(
  body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  { onProgress }: HttpRequest,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of body) {
    chunks.push(chunk);
    onProgress?.();
  }
  return Buffer.concat(chunks);
}
