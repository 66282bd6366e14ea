// Sends HTTP requests to the nodes of a cluster. The timeout includes reading the body.

import type { Clock } from '../../kernel/clock.ts';
import type { Fetch } from './database-client.ts';

export function httpFetch(clock: Clock): Fetch {
  return async (url, { method, body, timeoutMs }) => {
    const abort = new AbortController();
    const timer = clock.after(timeoutMs, () =>
      abort.abort(new Error(`Request timed out after ${timeoutMs} ms`)),
    );
    try {
      const content =
        body === undefined ? {} : { body, headers: { 'content-type': 'application/json' } };
      const response = await fetch(url, { method, ...content, signal: abort.signal });
      return { status: response.status, text: await response.text() };
    } finally {
      timer.cancel();
    }
  };
}
