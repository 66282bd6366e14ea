// What all dashboards have in common: variables, links to each other, and the layout.

import {
  type Dashboard,
  DashboardBuilder,
  DashboardCursorSync,
  DashboardLinkBuilder,
  DashboardLinkType,
  DatasourceVariableBuilder,
  QueryVariableBuilder,
  RowBuilder,
  VariableRefresh,
  VariableSort,
} from '@grafana/grafana-foundation-sdk/dashboard';
import { DATA_SOURCE, type Panel } from './panels.ts';
import { ANY_NODE_METRIC, CLUSTER, select } from './promql.ts';

const TAG = 'matrixkv';
const GRID_WIDTH = 24;

export interface DashboardOptions {
  /** Also the name of the file. Links and bookmarks depend on it. */
  readonly uid: string;
  readonly title: string;
  readonly description: string;
  /** The variable after those of the cluster. The default selects nodes. */
  readonly filter?: QueryVariableBuilder;
  /** The panels under each heading. */
  readonly rows: Readonly<Record<string, Lines>>;
}

/** The panels of a line share its width equally. */
export type Lines = readonly (readonly Panel[])[];

export function dashboard(options: DashboardOptions): Dashboard {
  const { uid, title, description, filter = nodeVariable(), rows } = options;
  // The builder's default placement would hide the links in a menu.
  const { placement: _, ...links } = new DashboardLinkBuilder('MatrixKV')
    .type(DashboardLinkType.Dashboards)
    .tags([TAG])
    .includeVars(true)
    .keepTime(true)
    .build();
  const builder = new DashboardBuilder(`MatrixKV / ${title}`)
    .uid(uid)
    .description(description)
    .tags([TAG])
    .link({ build: () => links })
    .tooltip(DashboardCursorSync.Crosshair)
    .time({ from: 'now-1h', to: 'now' })
    .refresh('30s')
    .variables([...clusterVariables(), filter]);
  let id = 0;
  for (const [heading, lines] of Object.entries(rows)) {
    builder.withRow(new RowBuilder(heading).id(++id));
    for (const line of lines) {
      for (const panel of line) builder.withPanel(panel.id(++id).span(GRID_WIDTH / line.length));
    }
  }
  return builder.build();
}

/** A variable whose options are the values of a label in these series. */
export function labelVariable(
  name: string,
  { label, of }: { readonly label: string; readonly of: string },
): QueryVariableBuilder {
  return new QueryVariableBuilder(name)
    .datasource(DATA_SOURCE)
    .query(`label_values(${of}, ${label})`)
    .refresh(VariableRefresh.OnTimeRangeChanged)
    .sort(VariableSort.NaturalAsc);
}

/**
 * Grafana sets a variable without options to the empty string. The cluster comes before the
 * namespace, so that one outside Kubernetes can be selected next to clusters that have a namespace.
 */
function clusterVariables(): (DatasourceVariableBuilder | QueryVariableBuilder)[] {
  const ofCluster = select(ANY_NODE_METRIC, 'matrixkv_cluster="$cluster"');
  return [
    new DatasourceVariableBuilder('datasource').label('Data source').type('prometheus'),
    labelVariable('cluster', { label: 'matrixkv_cluster', of: ANY_NODE_METRIC }).label('Cluster'),
    labelVariable('namespace', { label: 'namespace', of: ofCluster })
      .label('Namespace')
      .description('Empty outside Kubernetes.'),
  ];
}

function nodeVariable(): QueryVariableBuilder {
  return labelVariable('node', { label: 'instance', of: select(ANY_NODE_METRIC, CLUSTER) })
    .label('Node')
    .description("Filters graphs and bars. Tiles and Prophet's view cover the whole cluster.")
    .multi(true)
    .includeAll(true)
    .allValue('.*')
    .current({ text: 'All', value: '$__all' });
}
