// Sends one HTTP request and reads the complete response. A request with credentials goes directly
// to its address. Any other follows redirects and Node's proxy settings, and reuses connections.
// `fetch` would not do, because it takes no custom CA and rejects ports such as 10080.

import { type ClientRequest, request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { type SecureContext, TLSSocket } from 'node:tls';
import { assert } from '../../lib/kernel/assert.ts';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { reasonOf, systemCodeOf } from '../../lib/kernel/error-text.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { unlessAborted } from '../../lib/kernel/promised.ts';
import { NotTlsError } from '../../lib/wire/tcp/connector.ts';
import { trustOnly, verifyingConnector } from '../../lib/wire/tcp/server-trust.ts';
import type { Security } from './endpoints.ts';

const CONNECT_MS_MAX = 10_000;
const REDIRECTS_MAX = 20;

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

interface SendOptions extends RequestOptions {
  readonly secureContext?: SecureContext;
  readonly signal: AbortSignal;
}

/** Throws a NotConnectedError, the signal's reason, or the error that broke the connection. */
export async function exchange(address: string, request: HttpRequest): Promise<HttpResponse> {
  let url = new URL(address);
  assert(request.token === undefined || url.protocol === 'https:', 'A token requires TLS');
  const options = await optionsOf(request);
  try {
    for (let redirects = 0; ; redirects += 1) {
      const response = await send(url, options, request.body);
      const body = await readBody(response, request);
      const location = hasCredentials(request) ? undefined : redirectOf(response, request);
      if (location === undefined || redirects === REDIRECTS_MAX) {
        return { status: response.statusCode ?? 0, body };
      }
      url = new URL(location, url);
    }
  } catch (error) {
    request.signal.throwIfAborted();
    throw error;
  }
}

function hasCredentials({ ca, keyPair, token }: Security): boolean {
  return (ca ?? keyPair ?? token) !== undefined;
}

async function optionsOf(request: HttpRequest): Promise<SendOptions> {
  const { method, headers = {}, signal } = request;
  if (!hasCredentials(request)) return { method, headers, signal };
  const token = await request.token?.();
  return {
    method,
    headers: { ...headers, ...(token && { authorization: `Bearer ${token}` }) },
    signal,
    // A new agent has no proxy, and no connection that was made with earlier credentials.
    agent: false,
    secureContext: trustOnly(await request.ca?.(), await request.keyPair?.()),
    rejectUnauthorized: true,
  };
}

/** Only 307 and 308 ask for the same request again. Other redirects would turn it into a GET. */
function redirectOf(response: IncomingMessage, { method }: HttpRequest): string | undefined {
  const followed = method === 'GET' ? [301, 302, 303, 307, 308] : [307, 308];
  return followed.includes(response.statusCode ?? 0) ? response.headers.location : undefined;
}

/** Writes only once it is connected, so that an earlier failure proves that nothing was sent. */
async function send(
  url: URL,
  options: SendOptions,
  body: HttpRequest['body'],
): Promise<IncomingMessage> {
  const outgoing = (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, options);
  const responded = new Promise<IncomingMessage>((resolve, reject) => {
    outgoing.on('response', resolve).on('error', reject);
  });
  try {
    await Promise.race([untilConnected(outgoing, options.signal), responded]);
  } catch (cause) {
    const isUntrusted = outgoing.socket instanceof TLSSocket && outgoing.socket.authorizationError;
    const reason = isUntrusted ? await explainDistrust(url, options, cause) : explain(cause);
    throw new NotConnectedError(reason, { cause });
  }
  outgoing.end(body);
  return await responded;
}

/**
 * The socket of an earlier request, or of a tunnel, is connected already. Until a tunnel is, the
 * request has no socket, and so reports neither an abort nor its destruction.
 */
function untilConnected(outgoing: ClientRequest, signal: AbortSignal): Promise<void> {
  const connected = new Promise<void>((resolve, reject) => {
    const onError = (error: Error): void => {
      clearTimeout(timer);
      outgoing.destroy();
      reject(error);
    };
    const onConnect = (): void => {
      clearTimeout(timer);
      resolve();
    };
    const timer = setTimeout(() => onError(new Error('connection timed out')), CONNECT_MS_MAX);
    timer.unref();
    outgoing.on('error', onError);
    outgoing.on('socket', (socket) => {
      const event = socket instanceof TLSSocket ? 'secureConnect' : 'connect';
      if (socket.connecting) socket.once(event, onConnect);
      else if (!socket.destroyed) onConnect();
    });
  });
  return unlessAborted(connected, signal, () => signal.reason);
}

/** A failed system call is named by its code, because the caller names the address. */
function explain(error: unknown): string {
  const code = systemCodeOf(error);
  if (code === 'ECONNREFUSED') return 'connection refused';
  if (code === 'ERR_SSL_WRONG_VERSION_NUMBER') return new NotTlsError().text;
  return error instanceof Error && 'syscall' in error ? code : reasonOf(error);
}

/** Node discards a rejected certificate, so a second handshake, without a request, reads it. */
async function explainDistrust(
  url: URL,
  { secureContext = trustOnly(undefined), signal }: SendOptions,
  cause: unknown,
): Promise<string> {
  const place = { host: url.hostname.replace(/^\[(.*)\]$/, '$1'), port: Number(url.port || 443) };
  const limit = AbortSignal.any([signal, AbortSignal.timeout(CONNECT_MS_MAX)]);
  try {
    (await verifyingConnector(secureContext, new SystemClock())(place, limit)).destroy();
  } catch (error) {
    const { text } = MatrixError.from(error);
    if (/certificate/i.test(text)) return text;
  }
  return `TLS failed: ${reasonOf(cause)}`;
}

async function readBody(
  response: IncomingMessage,
  { onProgress }: HttpRequest,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of response) {
    chunks.push(chunk);
    onProgress?.();
  }
  return Buffer.concat(chunks);
}
