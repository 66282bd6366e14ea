// The trace of a run: a running digest and the most recent lines. Two runs of a seed must produce
// the same digest. That test guards the determinism that all other simulation tests rely on.

/** How many lines a failing run prints. */
const LINES_KEPT = 200;

const FNV_PRIME = 0x01000193;

interface Line {
  readonly timeMs: number;
  readonly label: string;
}

export class Trace {
  readonly #lines: Line[] = [];
  readonly #float = new Float64Array(1);
  readonly #words = new Uint32Array(this.#float.buffer);
  #low = 0x811c9dc5;
  #high = 0x9747b28c;
  #recorded = 0;

  /** Records an event with a human-readable label. */
  record(timeMs: number, label: string): void {
    this.mark(timeMs);
    for (let at = 0; at < label.length; at += 1) this.#mix(label.charCodeAt(at));
    this.#lines[this.#recorded % LINES_KEPT] = { timeMs, label };
    this.#recorded += 1;
  }

  /** Records an event in the digest only. */
  mark(timeMs: number): void {
    this.#float[0] = timeMs;
    this.#mix(this.#words[0] ?? 0);
    this.#mix(this.#words[1] ?? 0);
  }

  digest(): string {
    const hex = (word: number): string => (word >>> 0).toString(16).padStart(8, '0');
    return hex(this.#high) + hex(this.#low);
  }

  /** The newest lines, oldest first. */
  lines(): readonly string[] {
    const start = this.#recorded <= LINES_KEPT ? 0 : this.#recorded % LINES_KEPT;
    const ordered = [...this.#lines.slice(start), ...this.#lines.slice(0, start)];
    return ordered.map(({ timeMs, label }) => `${timeMs.toFixed(3)} ${label}`);
  }

  /** Two FNV-1a lanes, the second fed by the first: enough to notice a difference. */
  #mix(word: number): void {
    this.#low = Math.imul(this.#low ^ word, FNV_PRIME);
    this.#high = Math.imul(this.#high ^ (this.#low >>> 15) ^ word, FNV_PRIME);
  }
}
