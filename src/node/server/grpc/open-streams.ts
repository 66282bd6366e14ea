// Tracks the HTTP/2 streams of the KV calls and the budget account of each connection. A graceful
// shutdown waits for the streams, because a response is complete only with its trailers, which are
// sent a few event-loop ticks after the handler returns.

import type { Http2Session, ServerHttp2Stream } from 'node:http2';
import type { Account, Admission } from '../admission.ts';

export class OpenStreams {
  readonly #admission: Admission;
  readonly #streams = new Set<ServerHttp2Stream>();
  readonly #accounts = new Map<Http2Session, Account>();
  #isDraining = false;

  constructor(admission: Admission) {
    this.#admission = admission;
  }

  /** Returns the account of the stream's connection, or undefined if the connection is closed. */
  add(stream: ServerHttp2Stream): Account | undefined {
    const { session } = stream;
    if (session === undefined) return undefined;
    this.#streams.add(stream);
    stream.on('close', () => this.#streams.delete(stream));
    // The drain of grpc-js sends GOAWAY only on the connections that were open when it began.
    if (this.#isDraining) session.close();
    return this.#accounts.get(session) ?? this.#openAccount(session);
  }

  #openAccount(session: Http2Session): Account {
    const account = this.#admission.openClient(() => session.destroy());
    this.#accounts.set(session, account);
    session.on('close', () => {
      this.#accounts.delete(session);
      account.close();
    });
    return account;
  }

  /** Resolves when the streams that are open now have closed. */
  async drain(): Promise<void> {
    this.#isDraining = true;
    const closeOf = (stream: ServerHttp2Stream) => new Promise((done) => stream.on('close', done));
    await Promise.all([...this.#streams].map(closeOf));
  }
}
