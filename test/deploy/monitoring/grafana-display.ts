// Computes the texts and colors of tiles and tables with @grafana/data, the code that Grafana's
// panels call. The package has its own lock file, because it brings 200 more packages.

import { cp } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { mustRun } from '../../chaos/tools.ts';
import type { Series } from '../../harness/prometheus.ts';
import type { Panel } from './shipped-files.ts';

const COLOR_NAMES = ['green', 'blue', 'orange', 'red'];
const GREY = /^#(?<channel>[\da-f]{2})\k<channel>\k<channel>$/i;
/** The standard options of a field. Grafana's application registers them, and not the package. */
const FIELD_OPTIONS = ['unit', 'noValue', 'mappings', 'thresholds', 'color'];

export type Row = Readonly<Record<string, string>>;

export interface Display {
  /** Returns one string such as `3 (green)` for each value that a tile or its bars show. */
  values(panel: Panel, series: readonly Series[]): readonly string[];
  /** Takes the result of each query of a table. Only the cells of a colored column have a color. */
  rows(panel: Panel, results: readonly (readonly Series[])[]): Promise<readonly Row[]>;
}

/** The part of @grafana/data that is used here. Its own types are not installed. */
interface GrafanaData {
  readonly standardTransformers: Readonly<Record<string, { readonly id: string }>>;
  readonly standardTransformersRegistry: { setInit(init: () => readonly object[]): void };
  readonly FieldConfigOptionsRegistry: new (init: () => readonly object[]) => object;
  createTheme(): { visualization: { getColorByName(name: string): string } };
  createDataFrame(frame: object): Frame;
  transformDataFrame(steps: unknown, frames: readonly Frame[]): Observable<readonly Frame[]>;
  applyFieldOverrides(options: object): readonly Frame[];
  getFieldDisplayName(field: Field): string;
  getFieldDisplayValues(options: object): readonly { display: Shown }[];
  formattedValueToString(display: Shown): string;
}

interface Observable<Value> {
  subscribe(observer: { next(value: Value): void; error(error: unknown): void }): void;
}

interface Frame {
  readonly length: number;
  readonly fields: readonly Field[];
}

interface Field {
  readonly values: readonly unknown[];
  readonly config: { readonly thresholds?: object };
  display(value: unknown): Shown;
}

interface Shown {
  readonly color: string;
}

export async function installGrafanaDisplay(directory: string): Promise<Display> {
  await cp(join(import.meta.dirname, 'grafana'), directory, { recursive: true });
  const options = ['--prefix', directory, '--include=dev', '--prefer-offline', '--ignore-scripts'];
  await mustRun(['npm', 'ci', ...options]);
  const grafana: GrafanaData = createRequire(join(directory, 'package.json'))('@grafana/data');
  const theme = grafana.createTheme();
  const replaceVariables = (text: string): string => text;
  const nameOf = (color: string): string =>
    COLOR_NAMES.find((name) => theme.visualization.getColorByName(name) === color) ??
    color.replace(GREY, 'grey');
  const colored = (shown: Shown): string =>
    `${grafana.formattedValueToString(shown)} (${nameOf(shown.color)})`;
  grafana.standardTransformersRegistry.setInit(() =>
    [...new Set(Object.values(grafana.standardTransformers))].map((one) => ({
      id: one.id,
      transformation: async () => one,
    })),
  );
  const fieldConfigRegistry = new grafana.FieldConfigOptionsRegistry(() =>
    FIELD_OPTIONS.map((id) => ({
      id,
      path: id,
      process: (value: unknown) => value,
      shouldApply: () => true,
    })),
  );
  return {
    values: ({ fieldConfig, options: { reduceOptions } }, series) => {
      const data = series.map((one) => grafana.createDataFrame(seriesFrame(one, fieldConfig)));
      return grafana
        .getFieldDisplayValues({ data, fieldConfig, reduceOptions, theme, replaceVariables })
        .map(({ display }) => colored(display));
    },
    rows: async ({ targets, transformations, fieldConfig }, results) => {
      const frames = targets.map(({ refId }, at) =>
        grafana.createDataFrame(tableFrame(refId, results[at] ?? [])),
      );
      // `transformDataFrame` looks for an optional property of the browser's window.
      Object.assign(globalThis, { window: {} });
      const data = await new Promise<readonly Frame[]>((next, error) =>
        grafana.transformDataFrame(transformations, frames).subscribe({ next, error }),
      );
      const overrides = { data, fieldConfig, fieldConfigRegistry, theme, replaceVariables };
      const cellOf = (field: Field, row: number): readonly [string, string] => {
        const shown = field.display(field.values[row]);
        const text = field.config.thresholds
          ? colored(shown)
          : grafana.formattedValueToString(shown);
        return [grafana.getFieldDisplayName(field), text];
      };
      return grafana
        .applyFieldOverrides(overrides)
        .flatMap(({ length, fields }) =>
          Array.from({ length }, (_, row) =>
            Object.fromEntries(fields.map((field) => cellOf(field, row))),
          ),
        );
    },
  };
}

/** Grafana's Prometheus data source returns one frame for each series. */
function seriesFrame(
  { metric: labels, value: [seconds, value] }: Series,
  { defaults: config }: Panel['fieldConfig'],
): object {
  return {
    fields: [
      { name: 'Time', type: 'time', values: [seconds * 1000] },
      { name: 'Value', type: 'number', values: [Number(value)], labels, config },
    ],
  };
}

/** In the format `table`, it returns one frame for each query, with a field for each label. */
function tableFrame(refId: string, series: readonly Series[]): object {
  const labels = [...new Set(series.flatMap(({ metric }) => Object.keys(metric)))];
  return {
    refId,
    fields: [
      { name: 'Time', type: 'time', values: series.map(({ value }) => value[0] * 1000) },
      ...labels.map((name) => ({
        name,
        type: 'string',
        values: series.map(({ metric }) => metric[name]),
      })),
      { name: `Value #${refId}`, type: 'number', values: series.map(({ value }) => +value[1]) },
    ],
  };
}
