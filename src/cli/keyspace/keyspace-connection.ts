// Sends etcd's calls for one keyspace to the first node that responds. A write is retried only
// if it certainly had no effect.

import { explainOwnUsers, lacksEtcdUser } from '../../lib/api/keyspace/own-users.ts';
import { must } from '../../lib/kernel/assert.ts';
import { SystemClock, sleep } from '../../lib/kernel/clock.ts';
import { type ErrorCode, MatrixError } from '../../lib/kernel/errors.ts';
import {
  KV,
  type RangeRequestInit,
  Watch,
  type WatchRequestInit,
  type WatchResponse,
} from '../../lib/wire/gen/etcd/rpc_pb.ts';
import {
  type CallStream,
  UnaryChannel,
  type UnaryMethod,
} from '../../lib/wire/grpc/unary-channel.ts';
import { NotTlsError } from '../../lib/wire/tcp/connector.ts';
import { trustOnly } from '../../lib/wire/tcp/server-trust.ts';
import { headersFor } from '../../node/features/etcd/select-keyspace.ts';
import { usageError } from '../exit-codes.ts';
import { isHttps, type Target, unreachableError } from '../http/endpoints.ts';
import type { Page } from './copy/copy.ts';
import { type RangeQuery, RESPONSE_BYTES_MAX, rangePages } from './range-pages.ts';

export interface ConnectionOptions extends Target {
  readonly keyspace: string;
  /** The timeout of each call, including its retries. */
  readonly timeoutMs: number;
  /** Stops before the next attempt of a read. */
  readonly signal?: AbortSignal | undefined;
}

const ROUND_PAUSE_MS = 200;
const ATTEMPT_MS_MIN = 500;
/** How grpc-js reports a call that it has not sent. */
const NOT_CONNECTED = /^No connection established\. Last error: (?:Error: )?|^(?=Name resolution)/;
/** Matches the errors with which a node rejects a call before running it, so a retry is safe. */
const REJECTED = /^etcdserver: (?:no leader|too many requests)$/;
export const TRANSIENT: readonly ErrorCode[] = ['UNAVAILABLE', 'TIMEOUT'];

export class KeyspaceConnection implements Disposable {
  readonly #options: ConnectionOptions;
  readonly #clock = new SystemClock();
  /** In the order in which they are tried. One that fails moves to the end. */
  #channels: readonly UnaryChannel[] = [];

  private constructor(options: ConnectionOptions) {
    this.#options = options;
  }

  static async open(options: ConnectionOptions): Promise<KeyspaceConnection> {
    const { endpoints, ca, keyPair } = options;
    const addresses = endpoints.map(addressOf);
    const trust = endpoints.some(isHttps) ? trustOnly(await ca?.(), await keyPair?.()) : undefined;
    const connection = new KeyspaceConnection(options);
    connection.#channels = addresses.map((address) => {
      const target = { address, secureContext: trust, responseBytesMax: RESPONSE_BYTES_MAX };
      return new UnaryChannel(target, connection.#clock);
    });
    return connection;
  }

  async call<Init, Response>(
    method: UnaryMethod<Init, Response>,
    request: NoInfer<Init>,
    { typeName: service }: { readonly typeName: string } = KV,
  ): Promise<Response> {
    const { keyspace, signal } = this.#options;
    const isRead = method.name === KV.methods.range.name;
    const headers = await this.#headers();
    const deadline = this.#clock.now() + this.#options.timeoutMs;
    for (;;) {
      const channels = this.#channels;
      const unreachable: { error: MatrixError }[] = [];
      let last: MatrixError | undefined;
      for (const channel of channels) {
        if (isRead) signal?.throwIfAborted();
        // A read leaves time for the next node if this one hangs.
        const share = isRead && channel !== channels.at(-1) ? 0.5 : 1;
        const timeoutMs = Math.max(ATTEMPT_MS_MIN, share * (deadline - this.#clock.now()));
        try {
          return await channel.call(method, { service, request, headers, timeoutMs });
        } catch (thrown) {
          const error = MatrixError.from(thrown);
          const { code, text } = error;
          if (NOT_CONNECTED.test(text)) unreachable.push({ error: connectFailure(text) });
          else if (REJECTED.test(text) || (isRead && TRANSIENT.includes(code))) last = error;
          else throw explain(error, keyspace);
        }
        this.#channels = [...this.#channels.filter((other) => other !== channel), channel];
        if (this.#clock.now() >= deadline) break;
      }
      if (last === undefined) throw unreachableError(this.#options, unreachable);
      if (this.#clock.now() + ROUND_PAUSE_MS >= deadline) {
        const text = `Keyspace ${keyspace} is unavailable (${last.text})`;
        throw new MatrixError('UNAVAILABLE', text, { cause: last });
      }
      await sleep(this.#clock, ROUND_PAUSE_MS);
    }
  }

  pages(query: RangeQuery): AsyncGenerator<Page> {
    const read = (request: RangeRequestInit) => this.call(KV.methods.range, request);
    return rangePages({ read, clock: this.#clock, timeoutMs: this.#options.timeoutMs }, query);
  }

  /** Opens a stream on the next node. It fails if a response is later than expected. */
  async watch(expectedMs: number): Promise<CallStream<WatchRequestInit, WatchResponse>> {
    const headers = { ...(await this.#headers()), hasleader: 'true' };
    const channel = must(this.#channels[0], 'A connection has an endpoint');
    this.#channels = [...this.#channels.slice(1), channel];
    const timeoutMs = expectedMs + this.#options.timeoutMs;
    return channel.stream(Watch.methods.watch, { service: Watch.typeName, headers, timeoutMs });
  }

  async #headers(): Promise<Readonly<Record<string, string>>> {
    const token = await this.#options.token?.();
    return { ...headersFor(this.#options.keyspace), ...(token && { token }) };
  }

  [Symbol.dispose](): void {
    for (const channel of this.#channels) channel.close();
  }
}

export function addressOf(endpoint: string): string {
  const { hostname, port, pathname } = new URL(endpoint);
  if (pathname === '/') return `${hostname}:${port || (isHttps(endpoint) ? 443 : 80)}`;
  throw usageError(`This command uses gRPC, so ${endpoint} must not have a path`);
}

function connectFailure(text: string): MatrixError {
  if (text.includes('wrong version number')) return new NotTlsError();
  return new MatrixError('UNAVAILABLE', text.replace(NOT_CONNECTED, ''));
}

/** Rewrites etcd's error messages, which name neither the keyspace nor a remedy. */
function explain(cause: MatrixError, keyspace: string): MatrixError {
  const as = (code: ErrorCode, text: string): MatrixError => new MatrixError(code, text, { cause });
  if (TRANSIENT.includes(cause.code))
    return as('OUTCOME_UNKNOWN', `Keyspace ${keyspace} did not confirm a write (${cause.text})`);
  if (cause.text.endsWith('database space exceeded')) {
    const remedy = '`mkv keyspace list` names the limit that it has reached';
    return as('DISK_FULL', `Keyspace ${keyspace} is full: ${remedy}`);
  }
  if (cause.text.endsWith('request is too large')) {
    const remedy = `raise its limit with \`mkv keyspace set ${keyspace} --max-request-bytes\``;
    return as(cause.code, `The request is too large for keyspace ${keyspace}: ${remedy}`);
  }
  if (lacksEtcdUser(cause.text)) return as('UNAUTHENTICATED', explainOwnUsers(keyspace));
  if (cause.text.endsWith('key not found'))
    return as('NOT_FOUND', 'Key not found: in a keyspace, --keep-ttl needs an existing key');
  if (cause.text.endsWith('lease not found'))
    return as('NOT_FOUND', `Keyspace ${keyspace} has no such lease`);
  switch (cause.code) {
    case 'HISTORY_GONE':
      return as(
        cause.code,
        `Keyspace ${keyspace} has compacted the revision that was being read: run the command again`,
      );
    case 'UNAUTHENTICATED':
      return as(cause.code, 'The credentials are missing, invalid or expired: see `mkv whoami`');
    case 'PERMISSION_DENIED':
      return as(cause.code, `The credentials lack the permission for keyspace ${keyspace}`);
    default:
      return cause;
  }
}
