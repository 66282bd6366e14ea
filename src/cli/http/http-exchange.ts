// One HTTP request and its whole answer. `fetch` refuses ports that browsers keep for other
// protocols, 10080 among them, but a node may listen there: then the request is made without it.

import { request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';

export interface HttpAnswer {
  readonly status: number;
  readonly body: Uint8Array;
}

export interface HttpRequest {
  readonly method: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Its reason is what the exchange fails with. */
  readonly signal: AbortSignal;
  /** Called whenever a part of the body has arrived. */
  readonly onProgress?: () => void;
}

/** Throws what the system or `fetch` said when there is no answer. */
export async function exchange(url: string, request: HttpRequest): Promise<HttpAnswer> {
  try {
    const response = await fetch(url, request);
    return { status: response.status, body: await readBody(response.body ?? [], request) };
  } catch (error) {
    // It is said before anything is sent.
    const isPortRefused =
      error instanceof Error && error.cause instanceof Error && error.cause.message === 'bad port';
    if (!isPortRefused) throw error;
    return await exchangePlainly(url, request);
  }
}

function exchangePlainly(url: string, options: HttpRequest): Promise<HttpAnswer> {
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
