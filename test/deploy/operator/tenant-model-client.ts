// An etcd client with one credential. It keeps its connections, as a tenant that has left would.

import { type ClientHttp2Session, connect } from 'node:http2';
import { utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { Auth, KV } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { KEYSPACE_HEADER } from '../../../src/node/features/etcd/select-keyspace.ts';
import { framed } from '../../harness/raw-protocols.ts';

export const KEY = 'key';

export interface Secrets {
  readonly cert?: string;
  readonly key?: string;
  readonly token?: string;
  readonly login?: { readonly name: string; readonly password: string };
}

export interface Route {
  readonly address: string;
  /** The keyspace that the request names. */
  readonly header?: string | undefined;
}

export class Client {
  readonly #secrets: Secrets;
  readonly #ca: string;
  readonly #sessions = new Map<string, ClientHttp2Session>();

  constructor(secrets: Secrets, ca: string) {
    this.#secrets = secrets;
    this.#ca = ca;
  }

  /** Rejects with the node's reason if it refuses the login or the read. */
  async read(route: Route): Promise<string> {
    const token = this.#secrets.login ? await this.logIn(route) : this.#secrets.token;
    const { request, response } = KV.methods.range;
    const message = request.encode({ key: utf8(KEY) });
    const { kvs } = response.decode(
      await this.#call(route, { method: 'KV/Range', message, token }),
    );
    return kvs.map(({ value }) => view(value).toString()).join();
  }

  async logIn(route: Route): Promise<string> {
    const { request, response } = Auth.methods.authenticate;
    const message = request.encode({ ...this.#secrets.login });
    return response.decode(await this.#call(route, { method: 'Auth/Authenticate', message })).token;
  }

  /** The next call connects again. */
  close(): void {
    for (const session of this.#sessions.values()) session.destroy();
  }

  async #call(
    { address, header }: Route,
    { method, message, token }: { method: string; message: Uint8Array; token?: string | undefined },
  ): Promise<Uint8Array> {
    const stream = this.#sessionTo(address).request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${method}`,
      'content-type': 'application/grpc',
      ...(header && { [KEYSPACE_HEADER]: header }),
      ...(token && { token }),
    });
    let reason = 'no response';
    for (const event of ['response', 'trailers']) {
      stream.on(event, (headers) => {
        reason = decodeURIComponent(headers['grpc-message'] ?? reason);
      });
    }
    const body = Buffer.concat(await stream.end(framed(message)).toArray());
    if (body.length === 0) throw new Error(reason);
    return body.subarray(5);
  }

  #sessionTo(address: string): ClientHttp2Session {
    const open = this.#sessions.get(address);
    if (open !== undefined && !open.closed && !open.destroyed) return open;
    const { cert, key } = this.#secrets;
    const session = connect(`https://${address}`, { ca: this.#ca, cert, key });
    // A failed connection also fails its calls.
    session.on('error', () => {});
    this.#sessions.set(address, session);
    return session;
  }
}
