// Extracts what another system has reported, for a message that adds our own advice to it.

import { MatrixError } from './errors.ts';

const CAUSES_MAX = 4;
const QUOTED_LENGTH_MAX = 200;

/**
 * The error's message, followed by those of its causes. Libraries often wrap the actual reason:
 * fetch reports only "fetch failed", and a host with several addresses reports nothing.
 */
export function reasonOf(error: unknown): string {
  let text = ownText(error);
  let cause = error instanceof Error ? error.cause : undefined;
  for (let depth = 0; cause instanceof Error && depth < CAUSES_MAX; depth++) {
    const inner = ownText(cause);
    if (!text.includes(inner)) text = `${text}: ${inner}`;
    cause = cause.cause;
  }
  return text;
}

/** The message of any thrown value, without its causes. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** The `code` of an error from Node, such as ENOENT, or '' if it has none. */
export function systemCodeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}

/** A `catch` handler that ignores the errors from Node that have one of these codes. */
export function ignoring(...codes: readonly string[]): (error: unknown) => undefined {
  return (error) => {
    if (!codes.includes(systemCodeOf(error))) throw error;
  };
}

/** The start of a foreign response, such as a proxy's error page, as one printable line. */
export function excerptOf(text: string): string {
  const line = text.replace(/[\s\p{Cc}]+/gu, ' ').trim();
  return line.length > QUOTED_LENGTH_MAX ? `${line.slice(0, QUOTED_LENGTH_MAX)}...` : line;
}

function ownText(error: unknown): string {
  const isSilent = error instanceof AggregateError && error.message === '';
  return isSilent ? error.errors.map(ownText).join('; ') : MatrixError.from(error).text.trim();
}
