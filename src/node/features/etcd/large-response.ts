// A response that is too large to hold. Its long lists stay at the leader, and the server reads
// them page by page, as fast as the client takes them.

import { assert } from '../../../lib/kernel/assert.ts';
import type { KeyspaceContext } from './client/keyspace-router.ts';

/** An array, or an `EncodedList`. */
export type Items<Item> = Iterable<Item> & { readonly length: number };

export interface ListCursor<Item> {
  readonly isDone: boolean;
  /** After an error, the next call reads the same page. */
  next(context: KeyspaceContext): Promise<Items<Item>>;
}

/** Stands in for a field of a message. The list is never empty, and can be read repeatedly. */
export class PagedList<Item extends object = object> {
  readonly open: () => ListCursor<Item>;
  /** The size of the field in protobuf, if it is known without reading the list. */
  readonly encodedBytes: number | undefined;

  constructor(open: () => ListCursor<Item>, encodedBytes?: number) {
    this.open = open;
    this.encodedBytes = encodedBytes;
  }
}

/** The result of a unary method whose message has paged lists. */
export class LargeResponse {
  /** Nested transactions in the message are objects, not encoded bytes. */
  readonly message: object;
  /** Returns the client's error for a failure to read or send the lists. */
  readonly explain: (error: unknown) => unknown;

  constructor(message: object, explain = (error: unknown): unknown => error) {
    this.message = message;
    this.explain = explain;
  }
}

/** Asserts that a response is not paged, which holds if it has at most one key. */
export function whole<Response>(response: Response | LargeResponse): Response {
  assert(!(response instanceof LargeResponse), 'A response with a single key must not be paged');
  return response;
}
