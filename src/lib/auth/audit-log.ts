// Writes the audit log: log lines with `"audit":true`. Anyone can cause a denial, so only a few are
// logged per second, followed by the number of the others.

import type { Clock, Timer } from '../kernel/clock.ts';
import type { Fields, Logger, Metrics } from '../kernel/observer.ts';
import type { Denial } from './caller.ts';
import { TOKEN_PREFIX } from './policy.ts';

export interface AuditLogOptions {
  readonly clock: Clock;
  /** Must write `info` lines at every `--log-level`. */
  readonly log: Logger;
  readonly metrics: Metrics;
}

const WINDOW_MS = 1000;
const DENIALS_PER_WINDOW_MAX = 10;
/** The pattern bounds the JWT header, because matching would otherwise take quadratic time. */
const JWT = /eyJ[\w-]{1,1024}\.eyJ[\w-]+\.[\w-]*/;
/** Matches the secrets to redact, because a user may paste a token in place of a name or id. */
const SECRET = new RegExp(`${TOKEN_PREFIX}[0-9a-f]{32,}|${JWT.source}`, 'g');

export class AuditLog {
  readonly #options: AuditLogOptions;
  readonly #denials = new LineLimit();
  /** Limited separately, so that other denials cannot hide which token must be revoked. */
  readonly #exposures = new LineLimit();
  #suppressed = 0;
  #summary: Timer | undefined;

  constructor(options: AuditLogOptions) {
    this.#options = options;
  }

  record(fields: Fields, message: string): void {
    this.#options.log.info(toLine(fields), message);
  }

  denied(fields: Fields, { reason, text }: Denial): void {
    const { clock, log, metrics } = this.#options;
    const isExposure = reason === 'plaintext';
    metrics.count('matrixkv_auth_denials_total', 1, { reason });
    if ((isExposure ? this.#exposures : this.#denials).admits(clock.now())) {
      const message = isExposure ? 'API token was exposed in plain text' : 'Request was denied';
      log.warn(toLine({ ...fields, reason, error: text }), message);
      return;
    }
    this.#suppressed += 1;
    this.#summary ??= clock.after(WINDOW_MS, () => this.flush());
  }

  /** Logs the number of suppressed denials, and leaves no timer running. */
  flush(): void {
    this.#summary?.cancel();
    this.#summary = undefined;
    if (this.#suppressed === 0) return;
    const fields = { audit: true, suppressed: this.#suppressed };
    this.#options.log.warn(fields, 'Further requests were denied');
    this.#suppressed = 0;
  }
}

class LineLimit {
  #windowStart = Number.NEGATIVE_INFINITY;
  #lines = 0;

  admits(now: number): boolean {
    if (now - this.#windowStart >= WINDOW_MS) {
      this.#windowStart = now;
      this.#lines = 0;
    }
    this.#lines += 1;
    return this.#lines <= DENIALS_PER_WINDOW_MAX;
  }
}

function toLine(fields: Fields): Fields {
  return JSON.parse(JSON.stringify({ audit: true, ...fields }, redact));
}

/** Runs on each value, because a match in the JSON text could start inside an escape. */
function redact(_name: string, value: unknown): unknown {
  return typeof value === 'string' ? value.replace(SECRET, '[redacted]') : value;
}
