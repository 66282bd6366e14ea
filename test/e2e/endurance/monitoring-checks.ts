// Checks alerts, dashboards and memory against what Prometheus recorded during a run.

import assert from 'node:assert/strict';
import { substitute } from '../../deploy/monitoring/dashboard-view.ts';
import { PANELS } from '../../deploy/monitoring/shipped-files.ts';
import { NAME, NAMESPACE } from '../database.ts';
import type { InjectedFault } from './faults.ts';
import { PLOTS } from './plots.ts';
import { queryRange, STEP_SECONDS } from './prometheus.ts';

/** A scrape, an evaluation and a step of the query can each delay an alert. */
const DELAY_SECONDS = 3 * STEP_SECONDS;
/** The caches and the watch feeds together. */
const OTHER_BUFFERS_MIB_MAX = 80;
const VARIABLES = {
  namespace: NAMESPACE,
  cluster: NAME,
  node: '.*',
  keyspace: 'red',
  __range: '1h',
  __rate_interval: '2m',
};

export interface Firing {
  readonly alert: string;
  /** The fault that explains it, if any. */
  readonly cause: string | undefined;
}

/** Returns each time that an alert began to fire. */
export async function readFirings(
  since: number,
  faults: readonly InjectedFault[],
): Promise<readonly Firing[]> {
  const firing = 'ALERTS{alertstate="firing"}';
  const series = await queryRange(`${firing} unless ${firing} offset ${STEP_SECONDS}s`, since);
  return series.flatMap(({ metric: { alertname = '', instance = NAME }, values }) =>
    values.map(([time]) => ({
      alert: `${alertname} for ${instance} at ${new Date(time * 1_000).toISOString()}`,
      cause: faults.find(
        ({ alerts, start, end }) =>
          alerts.includes(alertname) && start <= time && time <= end + DELAY_SECONDS,
      )?.name,
    })),
  );
}

/** Returns the queries of all panels and plots that have never returned a number. */
export async function findEmptyQueries(since: number): Promise<readonly string[]> {
  const ofPanels = PANELS.flatMap(({ targets }) =>
    // A panel that lists full keyspaces is empty in a healthy run, but its series must exist.
    targets.map(({ expr }) => substitute(expr.replace(/ == 1$/, ''), VARIABLES)),
  );
  const empty: string[] = [];
  for (const query of [...ofPanels, ...Object.values(PLOTS)]) {
    const samples = (await queryRange(query, since)).flatMap(({ values }) => values);
    if (!samples.some(([, value]) => Number.isFinite(Number(value)))) empty.push(query);
  }
  return empty;
}

/** Returns the nodes whose buffers have exceeded their Raft logs and caches for minutes. */
export async function findRetainedBuffers(since: number): Promise<readonly string[]> {
  const excess = `(min_over_time(nodejs_external_memory_bytes[5m])
    - max_over_time(matrixkv_raft_log_bytes[5m])) / 2^20`;
  const series = await queryRange(excess, since);
  assert.notEqual(series.length, 0, 'No node reports its buffers');
  return series.flatMap(({ metric: { instance }, values }) => {
    const peak = Math.max(...values.map(([, value]) => Number(value)));
    return peak > OTHER_BUFFERS_MIB_MAX ? [`${instance}: ${Math.round(peak)} MiB`] : [];
  });
}
