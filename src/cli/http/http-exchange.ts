// Sends one HTTP request and reads the complete response. `fetch` rejects ports that browsers
// reserve for other protocols, such as 10080. A node may listen on one, so `node:http` is the
// fallback.

import { request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';

export interface HttpResponse {
  readonly status: number;
  readonly body: Uint8Array;
}

export interface HttpRequest {
  readonly method: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** An aborted exchange fails with the signal's reason. */
  readonly signal: AbortSignal;
  /** Called whenever a part of the body has arrived. */
  readonly onProgress?: () => void;
}

/** Throws the error of the system or of `fetch` if there is no response. */
export async function exchange(url: string, request: HttpRequest): Promise<HttpResponse> {
  try {
    const response = await fetch(url, request);
    return { status: response.status, body: await readBody(response.body ?? [], request) };
  } catch (error) {
    // fetch rejects a port before it sends anything.
    const isPortBlocked =
      error instanceof Error && error.cause instanceof Error && error.cause.message === 'bad port';
    if (!isPortBlocked) throw error;
    return await exchangeWithoutFetch(url, request);
  }
}

function exchangeWithoutFetch(url: string, options: HttpRequest): Promise<HttpResponse> {
  const { signal } = options;
  const start = url.startsWith('https:') ? requestHttps : requestHttp;
  return new Promise((resolve, reject) => {
    const fail = (error: unknown): void => reject(signal.aborted ? signal.reason : error);
    const sent = start(url, { ...options, agent: false }, (response) => {
      const { statusCode: status = 0 } = response;
      readBody(response, options).then((body) => resolve({ status, body }), fail);
    });
    sent.once('error', fail);
    sent.end(options.body);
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
