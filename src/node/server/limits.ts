import { KEY_BYTES_MAX, VALUE_BYTES_DEFAULT } from '../../lib/api/kv/kv-limits.ts';
import { withReserve } from '../../lib/collections/shared-limit.ts';

const MIB = 1024 * 1024;

/** One byte of text takes at most six in JSON: a control character is written as \u00XX. */
export const JSON_BYTES_PER_BYTE = 6;
export const JSON_FRAME_BYTES = 1024;
/** The largest JSON body that can hold a legal key. */
export const KEY_BODY_BYTES_MAX = JSON_BYTES_PER_BYTE * KEY_BYTES_MAX + JSON_FRAME_BYTES;

/** The memory size that is assumed for a process without a memory limit. */
const MEMORY_BYTES_DEFAULT = 1024 * MIB;
/** Budgets stop growing at this memory size, because larger ones would only lengthen queues. */
const MEMORY_BYTES_MAX = 4096 * MIB;
/** Bodies get 1/8 and responses 1/32. The rest is for the runtime, storage, copies and garbage. */
const MEMORY_PER_BODY_BYTE = 8;
const MEMORY_PER_RESPONSE_BYTE = 32;

export interface ServerLimits {
  readonly valueBytesMax: number;
  /** Requests that are being read or executed, over all protocols; more get OVERLOADED. */
  readonly requestsInFlightMax: number;
  /** Watch streams and waiting polls, over all protocols; more get OVERLOADED. */
  readonly watchersMax: number;
  /** Request bodies in memory at once, over all protocols; more get OVERLOADED. */
  readonly bodyBytesInFlightMax: number;
  /** Responses that have not left their sockets; beyond this, reads wait. */
  readonly responseBytesInFlightMax: number;
  /**
   * Open connections on the client port. A further connection is closed at once, and an idle one is
   * evicted.
   */
  readonly connectionsMax: number;
  /**
   * The timeout of a request that sets none. `timeoutMaxMs` is the highest that a request can set.
   */
  readonly timeoutDefaultMs: number;
  readonly timeoutMaxMs: number;
  /** How long `close` waits for requests in flight. */
  readonly closeGraceMs: number;
}

/** The watchers that other tenants can open beyond `watchersMax`. */
export const WATCHERS_RESERVE_MAX = 1000;

export const DEFAULT_SERVER_LIMITS: ServerLimits = {
  valueBytesMax: VALUE_BYTES_DEFAULT,
  requestsInFlightMax: 4096,
  // This plus its reserve stays below `connectionsMax`, as an HTTP watcher is never evicted.
  watchersMax: 15_000,
  bodyBytesInFlightMax: MEMORY_BYTES_DEFAULT / MEMORY_PER_BODY_BYTE,
  responseBytesInFlightMax: MEMORY_BYTES_DEFAULT / MEMORY_PER_RESPONSE_BYTE,
  connectionsMax: 16_384,
  timeoutDefaultMs: 10_000,
  timeoutMaxMs: 60_000,
  closeGraceMs: 5_000,
};

export interface LimitsConfig {
  readonly valueBytesMax: number;
  readonly requestsMax: number;
  /** The memory that the process may use; undefined if it has no limit. */
  readonly memoryBytes?: number | undefined;
}

/** The memory size that the budgets are derived from. */
export function budgetMemoryBytes(memoryBytes: number | undefined): number {
  return Math.min(memoryBytes ?? MEMORY_BYTES_DEFAULT, MEMORY_BYTES_MAX);
}

/** With authentication, admission control keeps a reserve for the other users. */
export function admittedRequestsMax(config: LimitsConfig & { readonly auth?: object }): number {
  return config.auth ? withReserve(config.requestsMax) : config.requestsMax;
}

export function serverLimits(config: LimitsConfig, largestRequestBytes: number): ServerLimits {
  const memoryBytes = budgetMemoryBytes(config.memoryBytes);
  return {
    ...DEFAULT_SERVER_LIMITS,
    valueBytesMax: config.valueBytesMax,
    requestsInFlightMax: config.requestsMax,
    // The largest legal request always fits.
    bodyBytesInFlightMax: Math.max(memoryBytes / MEMORY_PER_BODY_BYTE, largestRequestBytes),
    responseBytesInFlightMax: memoryBytes / MEMORY_PER_RESPONSE_BYTE,
  };
}
