// Computes the text and color of a tile with @grafana/data, the code that Grafana's stat and bar
// gauge panels call. The package has its own lock file, because it brings 200 more packages.

import { cp } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { mustRun } from '../../chaos/tools.ts';
import type { Series } from '../../harness/prometheus.ts';
import type { Panel } from './shipped-files.ts';

const COLOR_NAMES = ['green', 'blue', 'orange', 'red'];
const GREY = /^#(?<channel>[\da-f]{2})\k<channel>\k<channel>$/i;

/** Returns one string such as `3 (green)` for each value that the panel shows. */
export type Display = (panel: Panel, series: readonly Series[]) => readonly string[];

/** The part of @grafana/data that is used here. Its own types are not installed. */
interface GrafanaData {
  createTheme(): { visualization: { getColorByName(name: string): string } };
  createDataFrame(frame: object): object;
  getFieldDisplayValues(options: object): readonly { display: { color: string } }[];
  formattedValueToString(display: object): string;
}

export async function installGrafanaDisplay(directory: string): Promise<Display> {
  await cp(join(import.meta.dirname, 'grafana'), directory, { recursive: true });
  const options = ['--prefix', directory, '--include=dev', '--prefer-offline', '--ignore-scripts'];
  await mustRun(['npm', 'ci', ...options]);
  const grafana: GrafanaData = createRequire(join(directory, 'package.json'))('@grafana/data');
  const theme = grafana.createTheme();
  const nameOf = (color: string): string =>
    COLOR_NAMES.find((name) => theme.visualization.getColorByName(name) === color) ??
    color.replace(GREY, 'grey');
  return ({ fieldConfig, options: { reduceOptions } }, series) => {
    // Grafana's Prometheus data source returns one frame for each series.
    const data = series.map(({ metric: labels, value: [seconds, value] }) =>
      grafana.createDataFrame({
        fields: [
          { name: 'Time', type: 'time', values: [seconds * 1000] },
          {
            name: 'Value',
            type: 'number',
            values: [Number(value)],
            labels,
            config: fieldConfig.defaults,
          },
        ],
      }),
    );
    const replaceVariables = (text: string): string => text;
    return grafana
      .getFieldDisplayValues({ data, fieldConfig, reduceOptions, theme, replaceVariables })
      .map(
        ({ display }) => `${grafana.formattedValueToString(display)} (${nameOf(display.color)})`,
      );
  };
}
