// The context that every command receives: the terminal, the output format and the endpoints.

import { type Command, InvalidArgumentError, Option } from 'commander';
import { parseDuration } from '../kernel/quantity.ts';
import type { Random } from '../kernel/random.ts';
import { Api } from './http/api.ts';
import { DEFAULT_ENDPOINTS, parseEndpoints } from './http/endpoints.ts';
import { HttpCaller } from './http/http-caller.ts';
import { DEFAULT_DIRECTORY } from './local/directory.ts';
import { endpointsIn } from './local/running-cluster.ts';
import type { Environment, Terminal } from './output/terminal.ts';

export interface CommandContext {
  readonly terminal: Terminal;
  readonly environment: Environment;
  /** Seeded by the system. */
  readonly random: Random;
}

export interface GlobalOptions {
  readonly endpoint?: string;
  readonly output: 'table' | 'json';
  /** Milliseconds. */
  readonly timeout: number;
}

/** Adds the options that every command accepts, before or after its own. */
export function addGlobalOptions(program: Command): void {
  program
    .addOption(
      new Option(
        '-e, --endpoint <url,...>',
        'nodes to contact, tried in order (env: MKV_ENDPOINT; default: the cluster running in ' +
          `${DEFAULT_DIRECTORY}, else http://127.0.0.1:8080 to :8083)`,
      ),
    )
    .addOption(
      new Option('-o, --output <format>', 'output format')
        .choices(['table', 'json'])
        .default('table'),
    )
    .addOption(
      new Option('--timeout <time>', 'request timeout, such as 500ms, 10s or 1m')
        .argParser(parseTimeout)
        .default(10_000, '10s'),
    );
}

export interface Endpoints {
  readonly endpoints: readonly string[];
  /** True if the user specified the endpoints; false if they are defaults. */
  readonly isExplicit: boolean;
}

/** Returns the specified endpoints, else those of the running local cluster, else the defaults. */
export async function endpointsOf(
  options: GlobalOptions,
  { environment }: CommandContext,
): Promise<Endpoints> {
  const named = options.endpoint ?? (environment['MKV_ENDPOINT'] || undefined);
  if (named !== undefined) return { endpoints: parseEndpoints(named), isExplicit: true };
  const running = await endpointsIn(DEFAULT_DIRECTORY);
  return { endpoints: running ?? parseEndpoints(DEFAULT_ENDPOINTS), isExplicit: false };
}

export async function apiOf(options: GlobalOptions, context: CommandContext): Promise<Api> {
  const { endpoints } = await endpointsOf(options, context);
  return new Api(new HttpCaller({ endpoints, timeoutMs: options.timeout }));
}

/** Prints one JSON document on standard output. */
export function printJson(terminal: Terminal, value: unknown): void {
  terminal.out(`${JSON.stringify(value, undefined, 2)}\n`);
}

export function parseInteger(range: { readonly min: number; readonly max: number }) {
  return (text: string): number => {
    const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
    if (value >= range.min && value <= range.max) return value;
    throw new InvalidArgumentError(`Use an integer from ${range.min} to ${range.max}.`);
  };
}

function parseTimeout(text: string): number {
  const milliseconds = parseDuration(text);
  if (milliseconds !== undefined && milliseconds >= 1 && milliseconds <= 600_000)
    return milliseconds;
  throw new InvalidArgumentError('Use a number with ms, s or m, up to 10m, such as 5s.');
}
