// How a program declares its metrics.

export type MetricTable = Readonly<Record<string, MetricDefinition>>;

export interface MetricDefinition {
  /**
   * `untyped` is for quantiles that the program computes. promtool rejects a gauge with the label
   * `quantile`, and the OpenTelemetry Collector drops a summary that has no count.
   */
  readonly type: 'counter' | 'gauge' | 'histogram' | 'untyped';
  /** The description that Prometheus and dashboards show. */
  readonly help: string;
  /**
   * For each label, all of its values, or else a phrase that says what the value is. If all values
   * are listed, every combination is exported from the start, because `increase()` misses the first
   * event of a series that did not exist at 0.
   */
  readonly labels?: Readonly<Record<string, readonly string[] | string>>;
  /** Upper bounds of a histogram, ascending. */
  readonly buckets?: readonly number[];
}

/** The members of a union as label values. The compiler rejects an incomplete list. */
export function allOf<Value extends string>(values: Record<Value, true>): readonly string[] {
  return Object.keys(values);
}
