// The changes of a `MemoryKv`, and the polls that wait for them. A token is a count of changes.

import type { WatchEvent, WatchRequest, WatchResult } from '../../../lib/api/kv/watch-types.ts';
import { rangeContains } from '../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { KvContext } from '../../features/kv/kv-service.ts';

const RESULT_BYTES = 2 ** 20;

export class MemoryHistory {
  readonly #clock: Clock;
  readonly #events: WatchEvent[] = [];
  readonly #waiting = new Map<() => void, WatchRequest>();
  #trimmed = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The number of polls that wait for a change. */
  get waiting(): number {
    return this.#waiting.size;
  }

  /** The token of a watch that starts now. */
  get token(): string {
    return String(this.#events.length);
  }

  add(event: WatchEvent): void {
    this.#events.push(event);
    for (const [wake, range] of this.#waiting) if (rangeContains(range, event.key)) wake();
  }

  /** Invalidates all older tokens. */
  trim(): void {
    this.#trimmed = this.#events.length;
  }

  async poll(request: WatchRequest, context: KvContext): Promise<WatchResult> {
    const after = Number(request.token);
    if (!Number.isSafeInteger(after)) throw new MatrixError('INVALID_ARGUMENT', 'Malformed token');
    if (this.#read(request, after).events.length === 0) await this.#wait(request, context);
    const { budget } = context;
    const read = async (): Promise<WatchResult> => {
      const result = this.#read(request, after);
      budget?.claim(result.events.reduce((sum, { value }) => sum + value.length, 0));
      return result;
    };
    return budget?.run(read, context) ?? read();
  }

  #read(range: WatchRequest, after: number): WatchResult {
    if (after < this.#trimmed) throw new MatrixError('HISTORY_GONE', 'The changes are gone');
    const events: WatchEvent[] = [];
    let position = after;
    let bytes = 0;
    for (const event of this.#events.slice(after)) {
      if (bytes >= RESULT_BYTES) break;
      position += 1;
      if (!rangeContains(range, event.key)) continue;
      events.push(event);
      bytes += event.value.length;
    }
    return { events, token: String(position), isListing: false };
  }

  async #wait(request: WatchRequest, { deadline, signal }: KvContext): Promise<void> {
    const waitMs = Math.min(request.waitMs, deadline - this.#clock.now());
    if (waitMs <= 0 || signal?.aborted === true) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const wake = (): void => resolve();
    const timer = this.#clock.after(waitMs, wake);
    signal?.addEventListener('abort', wake);
    this.#waiting.set(wake, request);
    await promise;
    this.#waiting.delete(wake);
    signal?.removeEventListener('abort', wake);
    timer.cancel();
  }
}
