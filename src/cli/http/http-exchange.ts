// Sends one HTTP request on a connection of its own, and reads the complete response. It does not
// use `fetch`, which takes no certificate authority and rejects ports such as 10080. The connection
// is opened first, so that its failure proves that nothing was sent.

import { request as startRequest } from 'node:http';
import type { Socket } from 'node:net';
import { SystemClock } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { connectPlain } from '../../wire/tcp/connector.ts';
import { trustOnly, verifyingConnector } from '../../wire/tcp/server-trust.ts';

const CONNECT_MS_MAX = 10_000;

export interface HttpResponse {
  readonly status: number;
  readonly body: Uint8Array;
}

export interface HttpRequest {
  readonly method: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** The authorities to trust for an https URL, in PEM. Default: those of Node. */
  readonly ca?: string | undefined;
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
  const connection = new AbortController();
  const close = (): void => connection.abort();
  request.signal.throwIfAborted();
  request.signal.addEventListener('abort', close);
  try {
    const socket = await connect(url, { ca: request.ca, connection });
    return await send(socket, { url, request });
  } catch (error) {
    throw request.signal.aborted ? request.signal.reason : error;
  } finally {
    request.signal.removeEventListener('abort', close);
    close();
  }
}

async function connect(
  url: URL,
  { ca, connection }: { readonly ca: string | undefined; readonly connection: AbortController },
): Promise<Socket> {
  const isTls = url.protocol === 'https:';
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1');
  const port = Number(url.port || (isTls ? 443 : 80));
  const connector = isTls ? verifyingConnector(trustOnly(ca), new SystemClock()) : connectPlain;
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
  body: AsyncIterable<Uint8Array>,
  { onProgress }: HttpRequest,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of body) {
    chunks.push(chunk);
    onProgress?.();
  }
  return Buffer.concat(chunks);
}
