// The interfaces for logs and metrics. Modules receive an Observer as a dependency, and only
// `telemetry/program-observer.ts` imports pino and prom-client.

/** Every log line already has `level`, `time` and `msg`, which a field would duplicate. */
export type Fields = Readonly<Record<string, unknown>> & {
  readonly [Name in 'level' | 'time' | 'msg']?: never;
};

export interface Logger {
  /** Needs the attention of an administrator. */
  error(fields: Fields, message: string): void;
  /** Something was rejected or dropped. */
  warn(fields: Fields, message: string): void;
  /** A state change: leader, membership, split, start, stop. Never logged per request. */
  info(fields: Fields, message: string): void;
  debug(fields: Fields, message: string): void;
  /** The same logger with these fields on every line. */
  child(fields: Fields): Logger;
}

export type Labels = Readonly<Record<string, string>>;

export interface Metrics {
  /** Adds to a counter (name ends in `_total`). */
  count(name: string, by?: number, labels?: Labels): void;
  /** Adds a sample to a histogram, in the unit that the name states (seconds or bytes). */
  observe(name: string, value: number, labels?: Labels): void;
  gauge(name: string, value: number, labels?: Labels): void;
  /** Looks a series up once, for code that runs on every request. */
  series(name: string, labels?: Labels): Series;
  /** Removes the series of an object that no longer exists. */
  forget(name: string, labels: Labels): void;
}

export interface Series {
  /** Adds to a counter, adds a sample to a histogram, or sets a gauge. */
  record(value: number): void;
}

export interface Observer {
  readonly log: Logger;
  readonly metrics: Metrics;
}

const nothing = (): void => {};
const noopSeries: Series = { record: nothing };
const noopLogger: Logger = {
  error: nothing,
  warn: nothing,
  info: nothing,
  debug: nothing,
  child: () => noopLogger,
};

/** Discards everything. For tests and the simulator. */
export const NOOP_OBSERVER: Observer = {
  log: noopLogger,
  metrics: {
    count: nothing,
    observe: nothing,
    gauge: nothing,
    series: () => noopSeries,
    forget: nothing,
  },
};
