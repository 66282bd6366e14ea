// The kinds of panel that the dashboards use: tiles, bars and tables for the present, and graphs
// for the selected time range.

import * as bargauge from '@grafana/grafana-foundation-sdk/bargauge';
import * as common from '@grafana/grafana-foundation-sdk/common';
import {
  FieldColorBuilder,
  FieldColorModeId,
  MappingType,
  ThresholdsConfigBuilder,
  ThresholdsMode,
  type ValueMapping,
} from '@grafana/grafana-foundation-sdk/dashboard';
import { DataqueryBuilder, PromQueryFormat } from '@grafana/grafana-foundation-sdk/prometheus';
import * as stat from '@grafana/grafana-foundation-sdk/stat';
import * as tables from '@grafana/grafana-foundation-sdk/table';
import * as timeseries from '@grafana/grafana-foundation-sdk/timeseries';

export const DATA_SOURCE = { type: 'prometheus', uid: '$datasource' };
/** Grafana's palette has no grey. */
export const GREY = '#808080';

/** Red needs a person now, orange soon, and blue is information or planned work. */
type Color = 'green' | 'blue' | 'orange' | 'red' | typeof GREY;
/** Grafana's unit ids. `short` is a count, and `percentunit` a fraction of 1. */
type Unit = 'short' | 's' | 'bytes' | 'binBps' | 'reqps' | 'ops' | 'percentunit';

export type Panel =
  stat.PanelBuilder | bargauge.PanelBuilder | tables.PanelBuilder | timeseries.PanelBuilder;

interface PanelOptions {
  readonly description: string;
  /** The default is `short`. */
  readonly unit?: Unit;
  /** Replaces "No data" where an empty result has a usual cause. */
  readonly noValue?: string;
}

interface CurrentValue extends PanelOptions {
  readonly query: string;
  /** The value from which each color applies. The default is blue from 0. */
  readonly colors?: Readonly<Partial<Record<Color, number>>>;
}

export interface TileOptions extends CurrentValue {
  /** Values that are shown as text. */
  readonly states?: Readonly<Record<number, { readonly text: string; readonly color: Color }>>;
}

interface TableOptions extends PanelOptions {
  /** The first column, which shows the label by which all queries are grouped. */
  readonly key: { readonly title: string; readonly label: string; readonly url: string };
  /** The other columns by their titles. */
  readonly columns: Readonly<Record<string, TileOptions>>;
  /** The column whose highest value comes first. */
  readonly sortBy: string;
}

interface GraphOptions extends PanelOptions {
  /** Queries by legend, such as `{{instance}}`. */
  readonly queries: Readonly<Record<string, string>>;
  readonly isStacked?: boolean;
  /** Fixed colors by series name, so that the palette does not draw a failure in green. */
  readonly colors?: Readonly<Record<string, Color>>;
  /** Replaces the palette for all other series. */
  readonly shadesOf?: Color;
}

/** One current value on a colored background. */
export function tile(title: string, options: TileOptions): Panel {
  return current(describe(new stat.PanelBuilder(), { title, ...options }), options)
    .withTarget(target(options.query).refId('A').instant())
    .mappings(mappingsOf(options))
    .colorMode(common.BigValueColorMode.Background)
    .graphMode(common.BigValueGraphMode.None)
    .height(4);
}

/** One current value for each node. */
export function bars(title: string, options: CurrentValue): Panel {
  const panel = current(describe(new bargauge.PanelBuilder(), { title, ...options }), options)
    .withTarget(target(options.query).refId('A').legendFormat('{{instance}}').instant())
    // Grafana otherwise omits the name of a single bar.
    .displayName(`\${__field.labels.instance}`)
    .orientation(common.VizOrientation.Horizontal)
    .displayMode(common.BarGaugeDisplayMode.Basic)
    .min(0)
    .height(8);
  if (options.unit === 'percentunit') panel.max(1);
  return panel;
}

/** One row of current values for each value of a label. */
export function table(title: string, options: TableOptions): Panel {
  const { key, columns, sortBy } = options;
  const titles = [key.title, ...Object.keys(columns)];
  // Grafana names the values of a query after its `refId`.
  const fields = [key.label, ...Object.keys(columns).map((one) => `Value #${one}`)];
  const indexByName = Object.fromEntries(fields.map((field, index) => [field, index]));
  const renameByName = Object.fromEntries(fields.map((field, index) => [field, titles[index]]));
  const panel = describe(new tables.PanelBuilder(), { title, ...options })
    .transformations([
      { id: 'filterFieldsByName', options: { exclude: { names: ['Time'] } } },
      // Unlike `merge`, this also joins the rows if one of the queries has no result.
      { id: 'joinByField', options: { byField: key.label, mode: 'outer' } },
      { id: 'organize', options: { indexByName, renameByName } },
    ])
    .overrideByName(key.title, [
      { id: 'links', value: [{ title: 'Show below', url: key.url }] },
      // A name that looks like a number must not be formatted as one.
      { id: 'unit', value: 'string' },
    ])
    .sortBy([new common.TableSortByFieldStateBuilder().displayName(sortBy).desc(true)])
    .filterable(true)
    .minWidth(100)
    .height(14);
  for (const [name, column] of Object.entries(columns)) {
    const { query, description, unit = 'short', colors, states } = column;
    const coloring = [
      { id: 'mappings', value: mappingsOf(column) },
      { id: 'thresholds', value: thresholdsOf(column).build() },
      { id: 'color', value: { mode: FieldColorModeId.Thresholds } },
      { id: 'custom.cellOptions', value: { type: common.TableCellDisplayMode.ColorText } },
    ];
    panel
      .withTarget(target(query).refId(name).format(PromQueryFormat.Table).instant())
      .overrideByName(name, [
        { id: 'description', value: description },
        { id: 'unit', value: unit },
        { id: 'noValue', value: '-' },
        ...((colors ?? states) ? coloring : []),
      ]);
  }
  return panel;
}

export function graph(title: string, options: GraphOptions): Panel {
  const { queries, isStacked = false, colors = {}, shadesOf } = options;
  const targets = Object.entries(queries).map(([legend, query], index) =>
    target(query).refId('ABCDEFGH'.charAt(index)).legendFormat(legend).range(),
  );
  const panel = describe(new timeseries.PanelBuilder(), { title, ...options })
    .targets(targets)
    .legend(new common.VizLegendOptionsBuilder().showLegend(true))
    .tooltip(
      new common.VizTooltipOptionsBuilder()
        .mode(common.TooltipDisplayMode.Multi)
        .sort(common.SortOrder.Descending),
    )
    .showPoints(common.VisibilityMode.Never)
    .fillOpacity(isStacked ? 40 : 5)
    .axisSoftMin(0)
    .height(8);
  if (isStacked) {
    panel.stacking(new common.StackingConfigBuilder().mode(common.StackingMode.Normal));
  }
  if (shadesOf !== undefined) {
    panel.colorScheme(new FieldColorBuilder().mode(FieldColorModeId.Shades).fixedColor(shadesOf));
  }
  for (const [name, fixedColor] of Object.entries(colors)) {
    panel.overrideByName(name, [{ id: 'color', value: { mode: 'fixed', fixedColor } }]);
  }
  return panel;
}

/** A graph with one line for each node. */
export function nodeGraph(
  title: string,
  options: PanelOptions & { readonly query: string },
): Panel {
  return graph(title, { ...options, queries: { '{{instance}}': options.query } });
}

function describe<P extends Panel>(panel: P, options: PanelOptions & { title: string }): P {
  const { title, description, unit = 'short', noValue } = options;
  panel.title(title).description(description).unit(unit).datasource(DATA_SOURCE);
  if (noValue !== undefined) panel.noValue(noValue);
  return panel;
}

/** The query must be an instant query, because the last point of a range may be as old as it. */
function current<P extends stat.PanelBuilder | bargauge.PanelBuilder>(
  panel: P,
  options: CurrentValue,
): P {
  panel
    .thresholds(thresholdsOf(options))
    .colorScheme(new FieldColorBuilder().mode(FieldColorModeId.Thresholds))
    .reduceOptions(new common.ReduceDataOptionsBuilder().calcs(['last']));
  return panel;
}

/** Grafana gives a missing value the color of the base threshold, so that one is grey. */
function thresholdsOf({ colors = { blue: 0 } }: CurrentValue): ThresholdsConfigBuilder {
  const steps = Object.entries(colors).map(([color, value]) => ({ color, value }));
  return new ThresholdsConfigBuilder()
    .mode(ThresholdsMode.Absolute)
    .steps([{ color: GREY, value: null }, ...steps]);
}

function mappingsOf({ states }: TileOptions): ValueMapping[] {
  return states === undefined ? [] : [{ type: MappingType.ValueToText, options: states }];
}

function target(query: string): DataqueryBuilder {
  return new DataqueryBuilder().expr(query);
}
