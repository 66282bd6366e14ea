// Reads the JSON lines of `/v1/watch` with fetch(), because EventSource cannot send a bearer token.

import { toPercent } from '../model/bytes.ts';
import type { KeyRange } from '../model/key-range.ts';
import { ApiError, hasCode, send, unreachable } from './request.ts';

export interface Change {
  /** In base64. */
  readonly key: string;
  readonly expired?: true;
}

interface Line {
  readonly events?: readonly Change[];
  readonly error?: string;
  readonly code?: string;
}

/** Events contain values. Ending a stream at this length bounds the memory and the traffic. */
const STREAM_LENGTH_MAX = 2 * 2 ** 20;
/** The node also sends lines without events, so a longer silence is a dead connection. */
const SILENCE_MS_MAX = 45_000;
const LASTING_CODES = ['UNSUPPORTED', 'TOO_LARGE', 'INVALID_ARGUMENT', 'PERMISSION_DENIED'];

/** Equal ranges have equal paths, so the path can serve as the dependency of an effect. */
export function watchPath({ start, end }: KeyRange): string {
  return `watch?start=${toPercent(start)}&end=${toPercent(end)}&encoding=base64`;
}

/** Yields when the watch is established, and then the changes. */
export async function* watchChanges(
  path: string,
  signal: AbortSignal,
): AsyncGenerator<readonly Change[]> {
  let isEstablished = false;
  for await (const text of readLines(path, signal)) {
    const { events = [], error, code = 'INTERNAL' }: Line = JSON.parse(text);
    if (error !== undefined) throw new ApiError(error, { code, isOutcomeUnknown: false });
    if (!isEstablished || events.length > 0) yield events;
    isEstablished = true;
  }
  if (!isEstablished) throw unreachable({});
}

export function isWatchUnavailable(error: unknown): boolean {
  return LASTING_CODES.some((code) => hasCode(error, code));
}

async function* readLines(path: string, signal: AbortSignal): AsyncGenerator<string> {
  const connection = new AbortController();
  const close = (): void => connection.abort();
  signal.addEventListener('abort', close);
  let timer = setTimeout(close, SILENCE_MS_MAX);
  try {
    const { body } = await send(path, {}, connection.signal);
    const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (let length = 0; reader && length < STREAM_LENGTH_MAX;) {
      const { value } = await reader.read().catch(() => {
        throw unreachable({});
      });
      if (value === undefined) return;
      clearTimeout(timer);
      timer = setTimeout(close, SILENCE_MS_MAX);
      length += value.length;
      const lines = (rest + value).split('\n');
      rest = lines.pop() ?? '';
      yield* lines.filter((line) => line !== '');
    }
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', close);
    close();
  }
}
