// Turns watches into refreshes of the key browser.
//
// A watch is only a signal to read again, because its events lack the TTL and cannot refill a page.
// Each new watch causes a read once it is established. That read sees all earlier changes, and the
// watch reports all later ones, so nothing is missed and no token is needed.

import { asError } from './poller.ts';

export type FeedState =
  | { readonly type: 'connecting' | 'live' }
  | { readonly type: 'retrying' | 'unavailable'; readonly reason: string };

export interface FeedOptions<Changes = unknown> {
  /** Yields when the watch is established, and after changes. It may end at any time. */
  readonly watch: (signal: AbortSignal) => AsyncIterable<Changes>;
  /** True if the same request will probably fail again. */
  readonly isLasting: (error: unknown) => boolean;
  readonly onChange: (changes: Changes) => void;
  readonly onState: (state: FeedState) => void;
}

const REFRESH_MS = 1_000;
const REOPEN_MS = 1_000;
const BACKOFF_MS_MAX = 8_000;
/** The retry delay after a lasting error. Even that can end, such as with a new permission. */
const UNAVAILABLE_MS = 60_000;

/** Keeps a watch open. Returns a function that closes it. */
export function startFeed<Changes>(options: FeedOptions<Changes>): () => void {
  const { watch, isLasting, onChange, onState } = options;
  const controller = new AbortController();
  const { signal } = controller;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let failures = 0;
  const open = async (): Promise<void> => {
    let pauseMs = REOPEN_MS;
    let isEstablished = false;
    try {
      for await (const changes of watch(signal)) {
        if (signal.aborted) return;
        if (!isEstablished) onState({ type: 'live' });
        isEstablished = true;
        failures = 0;
        onChange(changes);
      }
    } catch (error) {
      if (signal.aborted) return;
      const type = isLasting(error) ? 'unavailable' : 'retrying';
      onState({ type, reason: asError(error).message });
      const backoffMs = Math.min(REOPEN_MS * 2 ** failures++, BACKOFF_MS_MAX);
      pauseMs = type === 'unavailable' ? UNAVAILABLE_MS : backoffMs;
    }
    if (!signal.aborted) timer = setTimeout(open, pauseMs);
  };
  void open();
  return () => {
    controller.abort();
    clearTimeout(timer);
  };
}

/** Refreshes at once, and merges the calls of the next second into one refresh at its end. */
export function coalesce(refresh: () => void): () => void {
  let isPausing = false;
  let isWanted = false;
  const request = (): void => {
    isWanted = isPausing;
    if (isPausing) return;
    isPausing = true;
    refresh();
    setTimeout(() => {
      isPausing = false;
      if (isWanted) request();
    }, REFRESH_MS);
  };
  return request;
}
