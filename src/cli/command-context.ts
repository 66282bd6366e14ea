// The context that every command receives: the terminal, the output format and the endpoints.

import { type Command, InvalidArgumentError, Option } from 'commander';
import { parseDuration } from '../kernel/quantity.ts';
import type { Random } from '../kernel/random.ts';
import { readTrusted } from './certs/certificate-files.ts';
import { Api } from './http/api.ts';
import { DEFAULT_ENDPOINTS, isHttps, parseEndpoints, type Target } from './http/endpoints.ts';
import { HttpCaller } from './http/http-caller.ts';
import { authorityDirectoryOf, DEFAULT_DIRECTORY } from './local/directory.ts';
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
  readonly tlsDir?: string;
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
    .option(
      '--tls-dir <dir>',
      'connect with TLS, and trust the ca.crt in this directory (env: MKV_TLS_DIR)',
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

export interface Endpoints extends Target {
  /** True if the user specified the endpoints; false if they are defaults. */
  readonly isExplicit: boolean;
}

/** Returns the specified endpoints, else those of the running local cluster, else the defaults. */
export async function endpointsOf(
  options: GlobalOptions,
  { environment }: CommandContext,
): Promise<Endpoints> {
  const named = options.endpoint ?? (environment['MKV_ENDPOINT'] || undefined);
  const tlsDirectory = options.tlsDir ?? (environment['MKV_TLS_DIR'] || undefined);
  const isExplicit = named !== undefined;
  const list = named ?? (await endpointsIn(DEFAULT_DIRECTORY))?.join() ?? DEFAULT_ENDPOINTS;
  if (tlsDirectory === undefined) {
    const endpoints = parseEndpoints(list);
    return { endpoints, isExplicit, ca: await localAuthorityFor(endpoints) };
  }
  const endpoints = parseEndpoints(isExplicit ? list : list.replaceAll('http://', ''), true);
  return { endpoints, isExplicit, ca: await readTrusted(tlsDirectory) };
}

/** The authority of the running local cluster is trusted only for that cluster's own addresses. */
async function localAuthorityFor(endpoints: readonly string[]): Promise<string | undefined> {
  if (!endpoints.every(isHttps)) return undefined;
  const local = (await endpointsIn(DEFAULT_DIRECTORY)) ?? [];
  if (!endpoints.every((endpoint) => local.includes(endpoint))) return undefined;
  return await readTrusted(authorityDirectoryOf(DEFAULT_DIRECTORY));
}

export async function apiOf(options: GlobalOptions, context: CommandContext): Promise<Api> {
  const target = await endpointsOf(options, context);
  return new Api(new HttpCaller({ ...target, timeoutMs: options.timeout }));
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
