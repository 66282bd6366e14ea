// The streams of HTTP/2 that carry unary calls, for a node that stops. An answer is whole only with
// its trailers, which leave some turns of the event loop after it was given.

import type { Http2Session, ServerHttp2Stream } from 'node:http2';
import type { Account, Admission } from '../admission.ts';

export class OpenStreams {
  readonly #admission: Admission;
  readonly #streams = new Set<ServerHttp2Stream>();
  /** All that have brought such a call, each with its part of the budget. */
  readonly #sessions = new Map<Http2Session, Account>();
  #isDraining = false;

  constructor(admission: Admission) {
    this.#admission = admission;
  }

  /** Returns the account of the stream's connection; undefined if that is closed. */
  add(stream: ServerHttp2Stream): Account | undefined {
    const { session } = stream;
    if (session === undefined) return undefined;
    this.#streams.add(stream);
    stream.on('close', () => this.#streams.delete(stream));
    return this.#sessions.get(session) ?? this.#addSession(session);
  }

  #addSession(session: Http2Session): Account {
    const account = this.#admission.openClient(() => session.destroy());
    this.#sessions.set(session, account);
    session.on('close', () => {
      this.#sessions.delete(session);
      account.close();
    });
    if (this.#isDraining) session.close();
    return account;
  }

  /**
   * Clients are told to go away (GOAWAY): from that they know which calls were not taken, and ask
   * another node. Resolves when the streams that are open now have closed.
   */
  async drain(): Promise<void> {
    this.#isDraining = true;
    const closeOf = (stream: ServerHttp2Stream) => new Promise((done) => stream.on('close', done));
    const closed = [...this.#streams].map(closeOf);
    for (const session of this.#sessions.keys()) session.close();
    await Promise.all(closed);
  }
}
