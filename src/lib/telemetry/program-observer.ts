// Implements Observer with pino and prom-client for the long-running programs. No other file
// imports these packages.

import { monitorEventLoopDelay } from 'node:perf_hooks';
import { isatty } from 'node:tty';
import { type Logger as PinoLogger, pino, stdTimeFunctions } from 'pino';
import { prettyFactory } from 'pino-pretty';
import { AggregatorRegistry, collectDefaultMetrics, Registry } from 'prom-client';
import type { Fields, Logger, Observer } from '../kernel/observer.ts';
import type { LogOutput } from './log-output.ts';
import type { MetricTable } from './metric-table.ts';
import { MetricValues } from './metric-values.ts';

const STANDARD_OUTPUT = 1;
/** The sampling interval for event loop delay. Wakeups are most of an idle node's CPU time. */
const LOOP_SAMPLE_MS = 100;
/**
 * prom-client declares these as gauges, although the suffix promises a counter. Their names are
 * released, so they are exported as `untyped`, the type for metrics that follow no convention.
 */
const UNTYPED = /^nodejs_active_(?:handles|requests|resources)_total$/;

export const METRICS_CONTENT_TYPE: string = Registry.PROMETHEUS_CONTENT_TYPE;

export interface ObserverOptions {
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  /** `auto` is `pretty` on a terminal and `json` elsewhere. */
  readonly format: 'auto' | 'json' | 'pretty';
  /** All metrics of the program. Using any other name fails an assertion. */
  readonly metrics: MetricTable;
  /** The metric in `metrics` that reports event loop delay. It has the label `quantile`. */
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
  /** Writes to the same output, but at level `info` whatever the configured level is. */
  readonly auditLog: Logger;
  /** The body of `/metrics`, in the Prometheus text format. */
  metricsText(): Promise<string>;
  readonly metricsContentType: string;
  /** Stops sampling. Logging still works afterwards. Idempotent. */
  close(): void;
}

export function observeProgram(options: ObserverOptions): ProgramObserver {
  const registry = new Registry();
  const metrics = new MetricValues(options.metrics);
  const loopDelay = monitorEventLoopDelay({ resolution: LOOP_SAMPLE_MS });
  loopDelay.enable();
  collectProcessMetrics(registry);
  let countedLines = 0;
  return {
    observer: { log: createLogger(options), metrics },
    auditLog: createLogger({ ...options, level: 'info' }),
    metricsText: async () => {
      reportLoopDelay(loopDelay, (quantile, seconds) =>
        metrics.series(options.loopDelayMetric, { quantile }).record(seconds),
      );
      const { droppedLines } = options.output;
      metrics.count(options.droppedLinesMetric, droppedLines - countedLines);
      countedLines = droppedLines;
      const ofProcess = (await registry.getMetricsAsJSON()).map((metric) => ({
        ...metric,
        type: UNTYPED.test(metric.name) ? 'untyped' : metric.type,
      }));
      return renderSamples([...metrics.samples(), ...ofProcess]);
    },
    metricsContentType: METRICS_CONTENT_TYPE,
    close: () => {
      loopDelay.disable();
    },
  };
}

/** Renders the metrics in the Prometheus text format. */
export function renderSamples(metrics: readonly object[]): Promise<string> {
  // This is prom-client's only public way to fill a registry with samples that exist already.
  const all = metrics.map((metric) => ({ ...metric, aggregator: 'first' }));
  return AggregatorRegistry.aggregate([all]).metrics();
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

/**
 * Registers the default metrics (memory, CPU, garbage collection), which are read at each scrape.
 * prom-client's event loop sampling would wake an idle process 100 times per second and count the
 * interval as delay. It is therefore slowed down and its metrics are replaced by our own.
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
