// The streams of HTTP/2 that carry unary calls, for a node that stops. An answer is whole only with
// its trailers, which leave some turns of the event loop after it was given.

import type { Http2Session, ServerHttp2Stream } from 'node:http2';

export class OpenStreams {
  readonly #streams = new Set<ServerHttp2Stream>();
  /** All that have brought such a call. */
  readonly #sessions = new Set<Http2Session>();
  #isDraining = false;

  add(stream: ServerHttp2Stream): void {
    this.#streams.add(stream);
    stream.on('close', () => this.#streams.delete(stream));
    const { session } = stream;
    if (session === undefined || this.#sessions.has(session)) return;
    this.#sessions.add(session);
    session.on('close', () => this.#sessions.delete(session));
    if (this.#isDraining) session.close();
  }

  /**
   * Clients are told to go away (GOAWAY): from that they know which calls were not taken, and ask
   * another node. Resolves when the streams that are open now have closed.
   */
  async drain(): Promise<void> {
    this.#isDraining = true;
    const closeOf = (stream: ServerHttp2Stream) => new Promise((done) => stream.on('close', done));
    const closed = [...this.#streams].map(closeOf);
    for (const session of this.#sessions) session.close();
    await Promise.all(closed);
  }
}
