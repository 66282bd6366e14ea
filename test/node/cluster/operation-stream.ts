// The client's end of a stream of operations, without the library's retries and routing.

import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import type {
  OperateRequestInit,
  OperateResponse,
  OperationAnswer,
  OperationInit,
  Place,
} from '../../../src/lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { type Link, type LinkEvents, NOOP_EVENTS } from '../../../src/lib/wire/streams/link.ts';

export type StreamRequest = NonNullable<OperationInit['request']>;
type Result = OperationAnswer['result'];

export function authenticate(token: string): StreamRequest {
  return { case: 'authenticate', value: { token } };
}

export class OperationStream {
  /** The hints that came with responses. */
  readonly places: Place[] = [];
  isClosed = false;
  readonly #link: Link<OperateRequestInit>;
  readonly #waiting = new Map<number, PromiseWithResolvers<Result>>();
  #lastId = 0;

  constructor(dial: (events: LinkEvents<OperateResponse>) => Link<OperateRequestInit>) {
    this.#link = dial({
      ...NOOP_EVENTS,
      onFrame: ({ answers, places }) => {
        this.places.push(...places);
        for (const { id, result } of answers) this.#waiting.get(id)?.resolve(result);
      },
      onClose: (error) => {
        this.isClosed = true;
        for (const { reject } of this.#waiting.values()) reject(error);
      },
    });
  }

  /** Sends the operations in one message. */
  operate(...operations: readonly OperationInit[]): Promise<Result[]> {
    const numbered = operations.map((operation) => {
      const waiter = Promise.withResolvers<Result>();
      this.#lastId += 1;
      this.#waiting.set(this.#lastId, waiter);
      return { operation: { ...operation, id: this.#lastId }, result: waiter.promise };
    });
    this.#link.write({ operations: numbered.map(({ operation }) => operation) });
    return Promise.all(numbered.map(({ result }) => result));
  }

  /** Resolves with `OK` or `CODE: message` for each request. */
  async send(...requests: readonly StreamRequest[]): Promise<string[]> {
    const results = await this.operate(...requests.map((request) => ({ request })));
    return results.map((result) =>
      result.case === 'error' ? `${result.value.code}: ${result.value.message}` : 'OK',
    );
  }

  close(): void {
    this.#link.destroy(new MatrixError('CANCELLED', 'The test is over'));
  }
}
