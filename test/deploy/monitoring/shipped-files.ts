// Reads the dashboards and alert rules from the chart, as Grafana and Prometheus get them.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { CHART } from '../chart/rendered-chart.ts';

export interface Dashboard {
  readonly uid: string;
  readonly tags: readonly string[];
  readonly links: readonly { tags: string[]; includeVars: boolean; keepTime: boolean }[];
  readonly templating: { readonly list: readonly Variable[] };
  readonly panels: readonly Panel[];
}

export interface Variable {
  readonly name: string;
  readonly type: string;
  readonly query: string;
  readonly allValue?: string;
}

/** A row has only an id, a type, a title and a position. */
export interface Panel {
  readonly id: number;
  readonly type: 'row' | 'stat' | 'bargauge' | 'table' | 'timeseries';
  readonly title: string;
  readonly gridPos: Readonly<Record<'x' | 'y' | 'w' | 'h', number>>;
  readonly description: string;
  readonly targets: readonly {
    readonly refId: string;
    readonly expr: string;
    readonly instant: boolean;
  }[];
  readonly fieldConfig: { readonly defaults: { readonly unit?: string } };
  readonly transformations?: readonly object[];
  readonly options: { readonly reduceOptions?: object };
}

export interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels: { readonly severity: string };
  readonly annotations: Readonly<Record<'summary' | 'description' | 'runbook', string>>;
}

export const DASHBOARDS: readonly Dashboard[] = readdirSync(join(CHART, 'dashboards')).map((name) =>
  JSON.parse(readFileSync(join(CHART, 'dashboards', name), 'utf8')),
);

export const PANELS: readonly Panel[] = DASHBOARDS.flatMap(({ panels }) =>
  panels.filter(({ type }) => type !== 'row'),
);

export const TENANT_PANELS: readonly Panel[] = PANELS.filter((panel) =>
  DASHBOARDS.some(({ uid, panels }) => uid === 'matrixkv-tenants' && panels.includes(panel)),
);

export const RULES: readonly Rule[] = parse(
  readFileSync(join(CHART, 'files/alerts.yaml'), 'utf8'),
).groups.flatMap(({ rules }: { rules: Rule[] }) => rules);

export const ALERT_NAMES: readonly string[] = [...new Set(RULES.map(({ alert }) => alert))];
