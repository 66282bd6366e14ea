// HTTP calls over keep-alive connections. A failure reports whether the request may have reached
// the node.

import { Agent, type IncomingHttpHeaders, request } from 'node:http';

export interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** There was no response, because the connection failed or the call timed out. */
export class CallFailure extends Error {
  override readonly name = 'CallFailure';
  /** False if the node cannot have received the request. */
  readonly mayHaveHappened: boolean;

  constructor(text: string, mayHaveHappened: boolean) {
    super(text);
    this.mayHaveHappened = mayHaveHappened;
  }
}

export interface Call {
  readonly method?: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
}

const TIMEOUT_MS = 15_000;
const agent = new Agent({ keepAlive: true, maxSockets: 256 });

export function call(url: string, options: Call = {}): Promise<Reply> {
  const { method = 'GET', body, headers = {}, timeoutMs = TIMEOUT_MS } = options;
  return new Promise((resolve, reject) => {
    const length = body === undefined ? {} : { 'Content-Length': String(Buffer.byteLength(body)) };
    const outgoing = request(url, { agent, method, headers: { ...headers, ...length } });
    const timer = setTimeout(() => {
      outgoing.destroy(new Error(`No answer within ${timeoutMs} ms`));
    }, timeoutMs);
    const fail = (error: Error): void => {
      clearTimeout(timer);
      // Only a refused connection proves that the node did not read the request.
      const isRefused = 'code' in error && error.code === 'ECONNREFUSED';
      reject(new CallFailure(`${method} ${url}: ${error.message}`, !isRefused));
    };
    outgoing.on('error', fail);
    outgoing.on('response', (incoming) => {
      const chunks: Buffer[] = [];
      incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
      incoming.on('error', fail);
      incoming.on('end', () => {
        clearTimeout(timer);
        const { statusCode = 0, headers: received } = incoming;
        const text = Buffer.concat(chunks).toString('utf8');
        resolve({ status: statusCode, headers: received, body: text });
      });
    });
    outgoing.end(body);
  });
}

/** Returns the JSON body. Throws unless the status is 200. */
export async function callJson(url: string, options: Call = {}): Promise<unknown> {
  const { status, body } = await call(url, options);
  if (status !== 200) throw new Error(`${url} answered ${status}: ${body.slice(0, 300)}`);
  return JSON.parse(body);
}
