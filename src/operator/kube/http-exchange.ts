// HTTP requests to the API server over keep-alive connections. The caller sets the timeout with an
// abort signal.

import type { IncomingMessage, RequestOptions } from 'node:http';
import { Agent as HttpAgent, request as httpRequest } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import type { Credentials } from './credentials.ts';

export interface Exchange {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** Includes the query string. */
  readonly path: string;
  readonly contentType?: string;
  readonly accept?: string;
  readonly body?: unknown;
}

const JSON_TYPE = 'application/json';
const USER_AGENT = 'matrixkv-operator';
/** Well below the API server's idle timeout of 90 s, so that no request races with the close. */
const IDLE_MS = 30_000;
/** Larger than any page of a list. */
const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;
/** A line holds one object, and the API server stores objects of at most about 3 MB. */
const LINE_LENGTH_MAX = 32 * 1024 * 1024;
/**
 * The API server parses the body of an apply as YAML 1.1, which rejects these characters or reads
 * them as line breaks. JSON escapes only the control characters below them.
 */
const SPECIAL_IN_YAML = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

export class Connections {
  readonly #credentials: Credentials;
  readonly #agent: HttpAgent;
  readonly #request: typeof httpRequest;

  constructor(credentials: Credentials) {
    this.#credentials = credentials;
    const isSecure = credentials.server.startsWith('https:');
    // Connections are not limited, because a watch occupies one for a long time and no call may
    // queue behind it. The work queue already limits concurrent calls.
    const options = { keepAlive: true, timeout: IDLE_MS };
    this.#agent = isSecure ? new HttpsAgent(options) : new HttpAgent(options);
    this.#request = isSecure ? httpsRequest : httpRequest;
  }

  /** Resolves when the response headers arrive. The signal also aborts the response body. */
  async open(exchange: Exchange, signal: AbortSignal): Promise<IncomingMessage> {
    const { method, path, contentType = JSON_TYPE, accept = JSON_TYPE } = exchange;
    const access = await this.#credentials.forRequest();
    const body = exchange.body === undefined ? undefined : encode(exchange.body);
    const headers = { ...access.headers, accept, 'user-agent': USER_AGENT };
    // Node.js does not frame the body of a DELETE request, so the length is set explicitly.
    const bodyHeaders =
      body === undefined
        ? {}
        : { 'content-type': contentType, 'content-length': Buffer.byteLength(body) };
    const options: RequestOptions = {
      agent: this.#agent,
      ...access,
      method,
      headers: { ...headers, ...bodyHeaders },
    };
    return new Promise((resolve, reject) => {
      if (signal.aborted) return reject(signal.reason);
      const request = this.#request(`${this.#credentials.server}${path}`, options);
      let abort = (): void => {
        request.destroy(signal.reason);
      };
      const onAbort = (): void => abort();
      signal.addEventListener('abort', onAbort);
      request.on('response', (response) => {
        abort = () => {
          response.destroy(signal.reason);
        };
        resolve(response);
      });
      request.on('error', reject);
      request.on('close', () => signal.removeEventListener('abort', onAbort));
      request.end(body);
    });
  }

  /** Aborts all requests in flight. */
  close(): void {
    this.#agent.destroy();
  }
}

export async function readText(
  response: IncomingMessage,
  lengthMax = RESPONSE_BYTES_MAX,
): Promise<string> {
  response.setEncoding('utf8');
  let text = '';
  for await (const part of response as AsyncIterable<string>) {
    text += part;
    if (text.length > lengthMax) throw new Error('the response is too large');
  }
  return text;
}

/** Yields the lines of a stream. An incomplete last line is dropped. */
export async function* readLines(response: IncomingMessage): AsyncGenerator<string> {
  response.setEncoding('utf8');
  let rest = '';
  for await (const part of response as AsyncIterable<string>) {
    const lines = (rest + part).split('\n');
    rest = lines.pop() ?? '';
    if (rest.length > LINE_LENGTH_MAX) throw new Error('a watch event is too large');
    yield* lines.filter((line) => line !== '');
  }
}

function encode(body: unknown): string {
  return JSON.stringify(body).replace(
    SPECIAL_IN_YAML,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
