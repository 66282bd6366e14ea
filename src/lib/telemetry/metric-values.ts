// Holds the values of a program's metrics as plain numbers, which prom-client receives only at a
// scrape. Its own counters and histograms validate and hash their labels on every call, also when
// they are bound with `labels()`, and that is too slow for the request path.

import { AssertionError, assert, must } from '../kernel/assert.ts';
import { countInBucket } from '../kernel/buckets.ts';
import type { Labels, Metrics, Series } from '../kernel/observer.ts';
import type { MetricDefinition, MetricTable } from './metric-table.ts';

/** One metric in the format of prom-client's `getMetricsAsJSON`. */
export interface MetricSamples {
  readonly name: string;
  readonly help: string;
  readonly type: MetricDefinition['type'];
  readonly values: readonly Sample[];
}

interface Sample {
  /** The name with a suffix, for the parts of a histogram. */
  readonly metricName?: string;
  readonly labels: Readonly<Record<string, string | number>>;
  readonly value: number;
}

const NO_LABELS: Labels = {};

export class MetricValues implements Metrics {
  readonly #families: ReadonlyMap<string, Family>;

  constructor(table: MetricTable) {
    this.#families = new Map(
      Object.entries(table).map(([name, definition]) => [name, new Family(name, definition)]),
    );
  }

  count(name: string, by = 1, labels = NO_LABELS): void {
    this.#family(name, 'counter').series(labels).record(by);
  }

  observe(name: string, value: number, labels = NO_LABELS): void {
    this.#family(name, 'histogram').series(labels).record(value);
  }

  gauge(name: string, value: number, labels = NO_LABELS): void {
    this.#family(name, 'gauge').series(labels).record(value);
  }

  series(name: string, labels = NO_LABELS): Series {
    return this.#family(name).series(labels);
  }

  forget(name: string, labels: Labels): void {
    this.#family(name).forget(labels);
  }

  samples(): MetricSamples[] {
    return [...this.#families.values()].map((family) => family.samples());
  }

  #family(name: string, type?: MetricDefinition['type']): Family {
    const family = this.#families.get(name);
    // Not `assert`, because the closure for its message would be allocated on every call.
    if (family === undefined)
      throw new AssertionError(`Metric ${name} is not defined for this program`);
    if (type === undefined || type === family.type) return family;
    throw new AssertionError(`Metric ${name} is a ${family.type}`);
  }
}

/** One level per label, because joining the values into a key would allocate on every call. */
interface LabelTree {
  readonly children: Map<string, LabelTree>;
  series?: StoredSeries;
}

/** All series of one metric. */
class Family {
  readonly type: MetricDefinition['type'];
  readonly #definition: MetricDefinition;
  readonly #name: string;
  readonly #labelNames: readonly string[];
  readonly #root: LabelTree = { children: new Map() };

  constructor(name: string, definition: MetricDefinition) {
    this.type = definition.type;
    this.#definition = definition;
    this.#name = name;
    this.#labelNames = Object.keys(definition.labels ?? {});
    for (const labels of combinationsOf(definition)) this.series(labels);
  }

  series(labels: Labels): Series {
    return (labels === NO_LABELS ? this.#root.series : undefined) ?? this.#find(labels);
  }

  #find(labels: Labels): Series {
    assert(Object.keys(labels).length === this.#labelNames.length, () => this.#mismatch(labels));
    let tree = this.#root;
    for (const label of this.#labelNames) {
      const value = must(labels[label], () => this.#mismatch(labels));
      tree = tree.children.get(value) ?? this.#addChild(tree, { label, value });
    }
    tree.series ??= this.#createSeries();
    return tree.series;
  }

  forget(labels: Labels): void {
    const values = this.#labelNames.map((label) => must(labels[label], this.#mismatch(labels)));
    prune(this.#root, values);
  }

  samples(): MetricSamples {
    const { help, type } = this.#definition;
    return { name: this.#name, help, type, values: this.#samplesUnder(this.#root, {}) };
  }

  #samplesUnder({ children, series }: LabelTree, labels: Labels): Sample[] {
    const label = this.#labelNames[Object.keys(labels).length];
    if (label === undefined) return series?.samples(this.#name, labels) ?? [];
    return [...children].flatMap(([value, child]) =>
      this.#samplesUnder(child, { ...labels, [label]: value }),
    );
  }

  #addChild(parent: LabelTree, { label, value }: { label: string; value: string }): LabelTree {
    const allowed = this.#definition.labels?.[label];
    assert(
      typeof allowed === 'string' || allowed?.includes(value) === true,
      () => `Metric ${this.#name} does not list the ${label} ${value}`,
    );
    const child: LabelTree = { children: new Map() };
    parent.children.set(value, child);
    return child;
  }

  #createSeries(): StoredSeries {
    const { type, buckets } = this.#definition;
    if (type === 'counter') return new CounterSeries();
    if (type !== 'histogram') return new GaugeSeries();
    return new HistogramSeries(must(buckets, `Histogram ${this.#name} has no buckets`));
  }

  #mismatch(labels: Labels): string {
    return `Metric ${this.#name} has the labels [${this.#labelNames}], not [${Object.keys(labels)}]`;
  }
}

/** Every combination of label values, or none if a label does not list its values. */
function combinationsOf({ labels = {} }: MetricDefinition): readonly Labels[] {
  let combinations: readonly Labels[] = [{}];
  for (const [label, values] of Object.entries(labels)) {
    if (typeof values === 'string') return [];
    combinations = combinations.flatMap((rest) =>
      values.map((value) => ({ ...rest, [label]: value })),
    );
  }
  return combinations;
}

/** Removes the series with these label values, and the branches that become empty. */
function prune({ children }: LabelTree, [value, ...rest]: readonly string[]): void {
  if (value === undefined) return;
  const child = children.get(value);
  if (child === undefined) return;
  prune(child, rest);
  if (child.children.size === 0) children.delete(value);
}

interface StoredSeries extends Series {
  samples(name: string, labels: Labels): Sample[];
}

class CounterSeries implements StoredSeries {
  #value = 0;

  record(by: number): void {
    assert(by >= 0, 'A counter cannot decrease');
    this.#value += by;
  }

  samples(_name: string, labels: Labels): Sample[] {
    return [{ labels, value: this.#value }];
  }
}

class GaugeSeries implements StoredSeries {
  #value = 0;

  record(value: number): void {
    this.#value = value;
  }

  samples(_name: string, labels: Labels): Sample[] {
    return [{ labels, value: this.#value }];
  }
}

class HistogramSeries implements StoredSeries {
  readonly bounds: readonly number[];
  readonly counts: number[];
  #sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = new Array(bounds.length + 1).fill(0);
  }

  record(value: number): void {
    countInBucket(this, value);
    this.#sum += value;
  }

  samples(name: string, labels: Labels): Sample[] {
    let total = 0;
    const buckets = this.counts.map((count, at) => {
      total += count;
      const le = this.bounds[at] ?? '+Inf';
      return { metricName: `${name}_bucket`, labels: { le, ...labels }, value: total };
    });
    return [
      ...buckets,
      { metricName: `${name}_sum`, labels, value: this.#sum },
      { metricName: `${name}_count`, labels, value: total },
    ];
  }
}
