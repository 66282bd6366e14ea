// Plots the resources that a run uses over time, as one HTML page. A person judges their growth.

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../command.ts';
import { WORK } from '../kind-cluster.ts';
import { kubectl } from '../kubernetes.ts';
import type { InjectedFault } from './faults.ts';
import { OPERATOR_REQUESTS, queryRange, type RangeSeries } from './prometheus.ts';

export const PLOTS = {
  'Resident memory (MiB)': 'process_resident_memory_bytes / 2^20',
  'JavaScript heap, minimum of 3 minutes (MiB)':
    'min_over_time(nodejs_heap_size_used_bytes[3m]) / 2^20',
  'Buffers, minimum of 3 minutes (MiB)': 'min_over_time(nodejs_external_memory_bytes[3m]) / 2^20',
  'Raft logs in memory (MiB)': 'matrixkv_raft_log_bytes / 2^20',
  'Open files': 'process_open_fds',
  'CPU (cores)': 'rate(process_cpu_seconds_total[2m])',
  Shards: 'max(matrixkv_prophet_shards > 0)',
  "The operator's API requests per second": `sum(rate(${OPERATOR_REQUESTS}[3m]))`,
  'Keys and values (MiB)': 'sum by (instance) (matrixkv_store_data_bytes) / 2^20',
};
const VOLUMES = '/var/local-path-provisioner';

const DRAW = `for (const [title, all] of Object.entries(plots)) {
  const data = uPlot.join(all.map(({ values }) => [0, 1].map((at) => values.map((one) => +one[at]))))
    .map((column) => Array.from(column, (value) => value ?? null)); // A missing sample is a gap.
  const series = all.map(({ metric }, at) => (
    { label: metric.instance ?? 'total', stroke: 'hsl(' + (360 * at) / all.length + ' 70% 40%)' }));
  const scales = { y: { range: (_, low, high) => [0, 1.05 * high] } };
  const options = { title, width: 720, height: 280, scales, series: [{}, ...series], legend: { live: false } };
  new uPlot(options, data, document.querySelector('main'));
}`;

export class Plots {
  /** Unix seconds. */
  readonly start = Math.floor(Date.now() / 1_000);
  readonly file = join(WORK, `endurance-${this.start}.html`);
  readonly #disks = new Map<string, RangeSeries['values']>();

  /** Measures the disks, and rewrites the page. */
  async update(faults: readonly InjectedFault[]): Promise<void> {
    await this.#measureDisks();
    const plots: Record<string, readonly RangeSeries[]> = {};
    for (const [title, query] of Object.entries(PLOTS))
      plots[title] = await queryRange(query, this.start);
    plots['Disk usage of the volumes on each Node (MiB)'] = [...this.#disks].map(
      ([instance, values]) => ({ metric: { instance }, values }),
    );
    const lines = faults.map(
      ({ name, start, end }) =>
        `${new Date(start * 1_000).toISOString()} ${name}: ${Math.round(end - start)} s`,
    );
    const page = [
      '<!doctype html><meta charset="utf-8"><title>MatrixKV endurance run</title>',
      `<style>${await readUplot('uPlot.min.css')} main { display: flex; flex-wrap: wrap }</style>`,
      `<main></main><pre>${lines.join('\n')}</pre>`,
      `<script>${await readUplot('uPlot.iife.min.js')}</script>`,
      `<script>const plots = ${JSON.stringify(plots)};\n${DRAW}</script>`,
    ];
    await writeFile(this.file, page.join('\n'));
  }

  /** Unlike a node's metrics, `du` also counts leaked files and volumes. */
  async #measureDisks(): Promise<void> {
    const workers = await kubectl(
      'get',
      'nodes',
      '--selector=!node-role.kubernetes.io/control-plane',
      '--output=jsonpath={.items[*].metadata.name}',
    );
    const time = Date.now() / 1_000;
    for (const machine of workers.split(' ')) {
      // The pipe ignores the failure of `du` for a file that is deleted meanwhile.
      const size = await run([
        'docker',
        'exec',
        machine,
        'sh',
        '-c',
        `du -sm ${VOLUMES} | cut -f1`,
      ]);
      this.#disks.set(machine, [...(this.#disks.get(machine) ?? []), [time, size]]);
    }
  }
}

function readUplot(file: string): Promise<string> {
  return readFile(new URL(import.meta.resolve(`uplot/dist/${file}`)), 'utf8');
}
