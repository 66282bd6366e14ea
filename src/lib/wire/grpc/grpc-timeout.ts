// Clamps the `grpc-timeout` header. grpc-js truncates a timeout to 32 bits of milliseconds, so a
// call with a deadline 25 days away or more could expire at once.

import type { IncomingHttpHeaders } from 'node:http2';

const TIMEOUT = /^(\d{1,8})([HMS])$/;
/** Eight digits of a smaller unit cannot reach the limit. */
const UNIT_SECONDS = { H: 3600, M: 60, S: 1 } as const;
/** 23 days. */
const TIMEOUT_SECONDS_MAX = 2_000_000;

/** Changes the headers in place. A malformed timeout is left to grpc-js. */
export function clampTimeout(headers: IncomingHttpHeaders): void {
  const [, count, unit] = TIMEOUT.exec(String(headers['grpc-timeout'])) ?? [];
  if (unit === undefined) return;
  const seconds = Number(count) * UNIT_SECONDS[unit as keyof typeof UNIT_SECONDS];
  if (seconds > TIMEOUT_SECONDS_MAX) headers['grpc-timeout'] = `${TIMEOUT_SECONDS_MAX}S`;
}
