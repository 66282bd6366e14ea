// Runs Prometheus for one test, on a free loopback port and in its own directory. It scrapes and
// evaluates rules every second.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { must } from '../../src/lib/kernel/assert.ts';
import { findFreePorts } from './free-ports.ts';
import type { Program } from './programs.ts';
import { type Started, startCommand } from './started-processes.ts';
import { makeDirectory, removeDirectory } from './temporary-directory.ts';
import { until } from './until.ts';

const READY_MS_MAX = 30_000;

export interface PrometheusOptions {
  /** The `scrape_configs` of its configuration. */
  readonly scrapeConfigs: readonly object[];
  /** Absolute paths. */
  readonly ruleFiles?: readonly string[];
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

  static async start(program: Program, options: PrometheusOptions): Promise<Prometheus> {
    const [directory, port] = await Promise.all([makeDirectory(), findFreePorts(1)]);
    const config = join(directory, 'prometheus.json');
    // JSON is valid YAML.
    await writeFile(config, JSON.stringify(configuration(options)));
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
    return (await this.get<{ result: Series[] }>('query', { query: expression })).result;
  }

  /** Returns the `data` of `/api/v1/<path>`, whose shape the caller knows from Prometheus' API. */
  async get<Data>(path: string, parameters: Readonly<Record<string, string>> = {}): Promise<Data> {
    const response = await fetch(`${this.#url}/api/v1/${path}?${new URLSearchParams(parameters)}`);
    const { status, error, data } = await response.json();
    if (status !== 'success') throw new Error(`${error} in ${path} ${JSON.stringify(parameters)}`);
    return data;
  }

  async close(): Promise<void> {
    this.#process.signal('SIGTERM');
    await this.#process.ended;
    await removeDirectory(this.#directory);
  }
}

function configuration({ scrapeConfigs, ruleFiles = [] }: PrometheusOptions): object {
  return {
    global: { scrape_interval: '1s', scrape_timeout: '1s', evaluation_interval: '1s' },
    rule_files: ruleFiles,
    scrape_configs: scrapeConfigs,
  };
}
