// The metrics of a measurement, and their medians and ratios.

export interface Figures {
  /** A scan or a batch counts as one operation. */
  readonly operationsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
  /** CPU time per operation, summed over all members. NaN if the OS does not report it. */
  readonly memberMicroseconds: number;
  readonly clientMicroseconds: number;
  /** The memory of all members after the measurement. NaN if the OS does not report it. */
  readonly memberBytes: number;
}

/** Computes each metric independently. */
function figuresBy(figure: (name: keyof Figures) => number): Figures {
  return {
    operationsPerSecond: figure('operationsPerSecond'),
    p50Ms: figure('p50Ms'),
    p99Ms: figure('p99Ms'),
    p999Ms: figure('p999Ms'),
    memberMicroseconds: figure('memberMicroseconds'),
    clientMicroseconds: figure('clientMicroseconds'),
    memberBytes: figure('memberBytes'),
  };
}

export function mediansOf(rounds: readonly Figures[]): Figures {
  return figuresBy((name) => median(rounds.map((figures) => figures[name])));
}

export function ratiosOf(ours: Figures, theirs: Figures): Figures {
  return figuresBy((name) => ours[name] / theirs[name]);
}

/** Returns the mean of the two middle values if the count is even. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const low = sorted[Math.floor((sorted.length - 1) / 2)] ?? Number.NaN;
  const high = sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
  return (low + high) / 2;
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
