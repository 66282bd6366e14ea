// Runs Prometheus for one test, on a free loopback port and in its own directory. It scrapes the
// nodes of a local cluster as if they were pods.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { must } from '../../src/kernel/assert.ts';
import { findFreePorts } from '../process/free-ports.ts';
import { type Started, startCommand } from '../process/started-processes.ts';
import { makeDirectory, removeDirectory } from '../process/temporary-directory.ts';
import { until } from '../process/until.ts';
import type { Program } from './programs.ts';

const READY_MS_MAX = 30_000;

/** The target labels that Prometheus adds to a pod's metrics. */
export interface Target {
  readonly address: string;
  readonly labels: Readonly<Record<string, string>>;
}

export interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [time: number, value: string];
}

export class Prometheus {
  readonly #directory: string;
  readonly #url: string;
  readonly #process: Started;

  private constructor(options: { directory: string; url: string; process: Started }) {
    this.#directory = options.directory;
    this.#url = options.url;
    this.#process = options.process;
  }

  static async start(program: Program, targets: readonly Target[]): Promise<Prometheus> {
    const [directory, port] = await Promise.all([makeDirectory(), findFreePorts(1)]);
    const config = join(directory, 'prometheus.json');
    // JSON is valid YAML.
    await writeFile(config, JSON.stringify(configuration(targets)));
    const process = startCommand([
      must(program.path, 'The program was found'),
      `--config.file=${config}`,
      `--storage.tsdb.path=${join(directory, 'data')}`,
      `--web.listen-address=127.0.0.1:${port}`,
    ]);
    const url = `http://127.0.0.1:${port}`;
    const prometheus = new Prometheus({ directory, url, process });
    try {
      await until({ what: 'Prometheus is ready', withinMs: READY_MS_MAX }, async () => {
        if (!process.isRunning()) throw new Error(process.output());
        return (await fetch(`${url}/-/ready`)).ok ? '' : 'a successful response';
      });
    } catch (error) {
      await prometheus.close();
      throw error;
    }
    return prometheus;
  }

  /** Throws Prometheus' error if it cannot parse the expression. */
  async query(expression: string): Promise<readonly Series[]> {
    const body = new URLSearchParams({ query: expression });
    const response = await fetch(`${this.#url}/api/v1/query`, { method: 'POST', body });
    const { status, error, data } = await response.json();
    if (status !== 'success') throw new Error(`${error} in ${expression}`);
    return data.result;
  }

  async close(): Promise<void> {
    this.#process.signal('SIGTERM');
    await this.#process.ended;
    await removeDirectory(this.#directory);
  }
}

function configuration(targets: readonly Target[]): object {
  return {
    global: { scrape_interval: '1s', scrape_timeout: '1s' },
    scrape_configs: [
      {
        job_name: 'matrixkv',
        static_configs: targets.map(({ address, labels }) => ({ targets: [address], labels })),
      },
    ],
  };
}
