// Does what Grafana does between opening a dashboard and drawing it: it resolves the variables,
// substitutes them in the panels' queries, and sends these to Prometheus.

import { must } from '../../../src/lib/kernel/assert.ts';
import type { Prometheus } from '../../harness/prometheus.ts';
import type { Display, Row } from './grafana-display.ts';
import { DASHBOARDS, PANELS, type Panel } from './shipped-files.ts';

const RANGE_SECONDS = 600;
/** Grafana uses at least four scrape intervals. */
const RATE_INTERVAL = '5s';
const LABEL_VALUES = /^label_values\((?<selector>.+), (?<label>\w+)\)$/;

type Variables = Readonly<Record<string, string>>;

export interface Sources {
  readonly prometheus: Prometheus;
  readonly display: Display;
}

export class DashboardView {
  readonly #sources: Sources;
  readonly variables: Variables;

  private constructor(sources: Sources, variables: Variables) {
    this.#sources = sources;
    this.variables = variables;
  }

  /** A variable that is not in `selected` is All, or else its first option, or else empty. */
  static async open(sources: Sources, selected: Variables): Promise<DashboardView> {
    const variables: Record<string, string> = {
      __range: `${RANGE_SECONDS}s`,
      __rate_interval: RATE_INTERVAL,
    };
    for (const { name, type, query, allValue } of DASHBOARDS.flatMap(
      (one) => one.templating.list,
    )) {
      if (type !== 'query' || name in variables) continue;
      const { selector = '', label } = LABEL_VALUES.exec(query)?.groups ?? {};
      const options = await sources.prometheus.get<string[]>(`label/${label}/values`, {
        'match[]': substitute(selector, variables),
      });
      variables[name] = selected[name] ?? allValue ?? options[0] ?? '';
    }
    return new DashboardView(sources, variables);
  }

  /** The text and color of the tiles or bars with these titles, such as `3 (green)`. */
  async read(titles: readonly string[]): Promise<Record<string, string>> {
    const { prometheus, display } = this.#sources;
    const shown: Record<string, string> = {};
    for (const title of titles) {
      const panel = panelOf(title);
      const [query = ''] = this.#queriesOf(panel);
      shown[title] = display.values(panel, await prometheus.query(query)).join(', ');
    }
    return shown;
  }

  /** The rows of a table, each with its cells by the titles of their columns. */
  async readTable(title: string): Promise<readonly Row[]> {
    const { prometheus, display } = this.#sources;
    const panel = panelOf(title);
    const results = this.#queriesOf(panel).map((query) => prometheus.query(query));
    return await display.rows(panel, await Promise.all(results));
  }

  /** The queries of the panels that return no number: now, or for a graph in its time range. */
  async emptyQueries(panels = PANELS): Promise<readonly string[]> {
    const empty: string[] = [];
    for (const panel of panels) {
      for (const query of this.#queriesOf(panel)) {
        const samples = await this.#samples(panel, query);
        if (!samples.some(([, value]) => Number.isFinite(Number(value)))) {
          empty.push(`${panel.title}: ${query}`);
        }
      }
    }
    return empty;
  }

  async #samples({ type }: Panel, query: string): Promise<readonly Sample[]> {
    const { prometheus } = this.#sources;
    if (type !== 'timeseries') return (await prometheus.query(query)).map(({ value }) => value);
    const end = Date.now() / 1000;
    const { result } = await prometheus.get<{ result: { values: Sample[] }[] }>('query_range', {
      query,
      start: String(end - RANGE_SECONDS),
      end: String(end),
      step: '2',
    });
    return result.flatMap(({ values }) => values);
  }

  #queriesOf({ targets }: Panel): readonly string[] {
    return targets.map(({ expr }) => substitute(expr, this.variables));
  }
}

type Sample = readonly [time: number, value: string];

function panelOf(title: string): Panel {
  return must(
    PANELS.find((one) => one.title === title),
    `There is a panel ${title}`,
  );
}

export function substitute(text: string, variables: Variables): string {
  return text.replace(/\$(\w+)/g, (_, name) => must(variables[name], `$${name} is defined`));
}
