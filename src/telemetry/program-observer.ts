// Implements Observer with pino and prom-client for the long-running programs. No other file
// imports these packages.

import { monitorEventLoopDelay } from 'node:perf_hooks';
import { isatty } from 'node:tty';
import { type Logger as PinoLogger, pino, stdTimeFunctions } from 'pino';
import { prettyFactory } from 'pino-pretty';
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client';
import { assert, must } from '../kernel/assert.ts';
import type { Fields, Logger, Metrics, Observer } from '../kernel/observer.ts';
import type { LogOutput } from './log-output.ts';

const STANDARD_OUTPUT = 1;
/** The sampling interval for event loop delay. Wakeups are most of an idle node's CPU time. */
const LOOP_SAMPLE_MS = 100;

export interface MetricDefinition {
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** One sentence for the reader of a dashboard. */
  readonly help: string;
  readonly labels?: readonly string[];
  /** Upper bounds of a histogram, ascending. */
  readonly buckets?: readonly number[];
}

export type MetricTable = Readonly<Record<string, MetricDefinition>>;

export interface ObserverOptions {
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  /** `auto` is `pretty` on a terminal and `json` elsewhere. */
  readonly format: 'auto' | 'json' | 'pretty';
  /** All metrics of the program. Using any other name fails an assertion. */
  readonly metrics: MetricTable;
  /** The gauge in `metrics` that reports event loop delay. It has the label `quantile`. */
  readonly loopDelayMetric: string;
  /** The counter in `metrics` for log lines that could not be written. */
  readonly droppedLinesMetric: string;
  /** Fields that identify the process, added to every line. */
  readonly fields: Fields;
  /** Standard output. */
  readonly output: LogOutput;
}

export interface ProgramObserver {
  readonly observer: Observer;
  /** The body of `/metrics`, in the Prometheus text format. */
  metricsText(): Promise<string>;
  readonly metricsContentType: string;
  /** Removes the series of an object that no longer exists. */
  forgetGauge(name: string, labels: Readonly<Record<string, string>>): void;
  /** Stops sampling. Logging still works afterwards. Idempotent. */
  close(): void;
}

export function observeProgram(options: ObserverOptions): ProgramObserver {
  const registry = new Registry();
  const metrics = new PrometheusMetrics(registry, options.metrics);
  const loopDelay = monitorEventLoopDelay({ resolution: LOOP_SAMPLE_MS });
  loopDelay.enable();
  collectProcessMetrics(registry);
  let countedLines = 0;
  return {
    observer: { log: createLogger(options), metrics },
    metricsText: () => {
      reportLoopDelay(loopDelay, (quantile, seconds) =>
        metrics.gauge(options.loopDelayMetric, seconds, { quantile }),
      );
      const { droppedLines } = options.output;
      metrics.count(options.droppedLinesMetric, droppedLines - countedLines);
      countedLines = droppedLines;
      return registry.metrics();
    },
    metricsContentType: registry.contentType,
    forgetGauge: (name, labels) => metrics.forget(name, labels),
    close: () => {
      loopDelay.disable();
    },
  };
}

function createLogger(options: ObserverOptions): Logger {
  const { output, level, fields } = options;
  const format = lineFormat(options);
  const settings = {
    base: { ...fields },
    timestamp: stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
  };
  // The notice has its own logger, because it bypasses the queue and the log level.
  let notice = '';
  const notices = pino(settings, {
    write: (line) => {
      notice = format(line);
    },
  });
  output.formatNoticeWith((dropped) => {
    notices.warn(dropped, 'Log lines were dropped');
    return notice;
  });
  return new PinoBackedLogger(
    pino({ ...settings, level }, { write: (line) => output.write(format(line)) }),
  );
}

/** The pretty format is for watching one node, so it omits the fields that every line has. */
function lineFormat({ format, fields }: ObserverOptions): (json: string) => string {
  const isTerminal = isatty(STANDARD_OUTPUT);
  if (format === 'json' || (format === 'auto' && !isTerminal)) return (json) => json;
  return prettyFactory({
    colorize: isTerminal,
    ignore: Object.keys(fields).join(','),
    singleLine: true,
    translateTime: 'SYS:HH:MM:ss.l',
  });
}

/** Serializes errors under any field name, so that their message and stack are not lost. */
class PinoBackedLogger implements Logger {
  readonly #pino: PinoLogger;

  constructor(logger: PinoLogger) {
    this.#pino = logger;
  }

  error(fields: Fields, message: string): void {
    this.#pino.error(withReadableErrors(fields), message);
  }

  warn(fields: Fields, message: string): void {
    this.#pino.warn(withReadableErrors(fields), message);
  }

  info(fields: Fields, message: string): void {
    this.#pino.info(withReadableErrors(fields), message);
  }

  debug(fields: Fields, message: string): void {
    if (!this.#pino.isLevelEnabled('debug')) return;
    this.#pino.debug(withReadableErrors(fields), message);
  }

  child(fields: Fields): Logger {
    return new PinoBackedLogger(this.#pino.child({ ...fields }));
  }
}

function withReadableErrors(fields: Fields): Fields {
  if (!Object.values(fields).some((value) => value instanceof Error)) return fields;
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      name,
      value instanceof Error ? pino.stdSerializers.err(value) : value,
    ]),
  );
}

type Labels = Readonly<Record<string, string>>;

interface Meter {
  readonly definition: MetricDefinition;
  readonly record: (labels: Labels, value: number) => void;
  readonly forget: (labels: Labels) => void;
}

/** Registers all metrics at startup, so that each appears in the first scrape. */
class PrometheusMetrics implements Metrics {
  readonly #meters: ReadonlyMap<string, Meter>;

  constructor(registry: Registry, table: MetricTable) {
    this.#meters = new Map(
      Object.entries(table).map(([name, definition]) => [
        name,
        { definition, ...createMeter(registry, { name, definition }) },
      ]),
    );
  }

  count(name: string, by = 1, labels: Labels = {}): void {
    this.#meter(name, 'counter', labels).record(labels, by);
  }

  observe(name: string, value: number, labels: Labels = {}): void {
    this.#meter(name, 'histogram', labels).record(labels, value);
  }

  gauge(name: string, value: number, labels: Labels = {}): void {
    this.#meter(name, 'gauge', labels).record(labels, value);
  }

  forget(name: string, labels: Labels): void {
    this.#meter(name, 'gauge', labels).forget(labels);
  }

  #meter(name: string, type: MetricDefinition['type'], labels: Labels): Meter {
    const meter = must(
      this.#meters.get(name),
      () => `Metric ${name} is not defined for this program`,
    );
    assert(meter.definition.type === type, () => `Metric ${name} is a ${meter.definition.type}`);
    const wanted = meter.definition.labels ?? [];
    assert(
      Object.keys(labels).length === wanted.length && wanted.every((key) => key in labels),
      () => `Metric ${name} has the labels [${wanted}], not [${Object.keys(labels)}]`,
    );
    return meter;
  }
}

function createMeter(
  registry: Registry,
  { name, definition }: { name: string; definition: MetricDefinition },
): Pick<Meter, 'record' | 'forget'> {
  const base = {
    name,
    help: definition.help,
    labelNames: [...(definition.labels ?? [])],
    registers: [registry],
  };
  if (definition.type === 'counter') {
    const counter = new Counter(base);
    return {
      record: (labels, value) => counter.inc(labels, value),
      forget: (labels) => counter.remove(labels),
    };
  }
  if (definition.type === 'gauge') {
    const gauge = new Gauge(base);
    return {
      record: (labels, value) => gauge.set(labels, value),
      forget: (labels) => gauge.remove(labels),
    };
  }
  const buckets = must(definition.buckets, () => `Histogram ${name} has no buckets`);
  const histogram = new Histogram({ ...base, buckets: [...buckets] });
  return {
    record: (labels, value) => histogram.observe(labels, value),
    forget: (labels) => histogram.remove(labels),
  };
}

/**
 * Registers the default metrics (memory, CPU, garbage collection), which are read at each scrape.
 * prom-client's event loop sampling would wake an idle process 100 times per second and count the
 * interval as delay. It is therefore slowed down and its metrics are replaced by our own gauge.
 */
function collectProcessMetrics(registry: Registry): void {
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: 60_000 });
  for (const statistic of ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99']) {
    registry.removeSingleMetric(`nodejs_eventloop_lag_${statistic}_seconds`);
  }
}

/** The samples are intervals between timer ticks. The excess over the nominal interval is delay. */
function reportLoopDelay(
  samples: ReturnType<typeof monitorEventLoopDelay>,
  record: (quantile: string, seconds: number) => void,
): void {
  const report = (quantile: string, nanoseconds: number): void => {
    const delayMs = Math.max(0, nanoseconds / 1e6 - LOOP_SAMPLE_MS);
    record(quantile, delayMs / 1_000);
  };
  if (samples.count > 0) {
    report('0.5', samples.percentile(50));
    report('0.99', samples.percentile(99));
    report('1', samples.max);
  }
  samples.reset();
}
