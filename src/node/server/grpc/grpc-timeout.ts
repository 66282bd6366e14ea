// The header in which a client of gRPC says how long it waits: up to eight digits, and a unit.

import type { IncomingHttpHeaders } from 'node:http2';

const TIMEOUT = /^(\d{1,8})([HMSmun])$/;
const UNIT_MS = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 } as const;
const COUNT_MAX = 99_999_999;
/** 23 days. To timers and to grpc-js, what takes more than 31 bits has passed already. */
const TIMEOUT_MS_MAX = 2_000_000_000;

/** In whole milliseconds. Infinity when the client names none, undefined when it names nonsense. */
export function timeoutOf(headers: IncomingHttpHeaders): number | undefined {
  const text = headers['grpc-timeout'];
  if (text === undefined) return Number.POSITIVE_INFINITY;
  const [, count, unit] = TIMEOUT.exec(String(text)) ?? [];
  if (unit === undefined) return undefined;
  const timeoutMs = Math.ceil(Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS]);
  return Math.min(timeoutMs, TIMEOUT_MS_MAX);
}

/** The same headers, of a call that has so much time left. */
export function withTimeout(
  headers: IncomingHttpHeaders,
  timeoutMs: number | undefined,
): IncomingHttpHeaders {
  if (timeoutMs === undefined || !Number.isFinite(timeoutMs)) return headers;
  const text = timeoutMs <= COUNT_MAX ? `${timeoutMs}m` : `${Math.floor(timeoutMs / UNIT_MS.S)}S`;
  return { ...headers, 'grpc-timeout': text };
}
