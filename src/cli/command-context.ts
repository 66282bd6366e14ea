// The context that every command receives: the terminal, the output format and the endpoints.

import { type Command, InvalidArgumentError, Option } from 'commander';
import { parseDuration } from '../lib/kernel/quantity.ts';
import type { Random } from '../lib/kernel/random.ts';
import { findKeyPair, findToken, findTrusted } from './credentials.ts';
import { CliError, usageError } from './exit-codes.ts';
import { Api } from './http/api.ts';
import { DEFAULT_ENDPOINTS, isHttps, parseEndpoints, type Target } from './http/endpoints.ts';
import { HttpCaller } from './http/http-caller.ts';
import { readCluster } from './local/cluster-file.ts';
import { clientDirectoryOf, DEFAULT_DIRECTORY } from './local/directory.ts';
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
  readonly tokenFile?: string;
  readonly output: 'table' | 'json';
  /** The request timeout in milliseconds. */
  readonly timeout: number;
}

/** Adds the options that every command accepts. Each action receives them among its own. */
export function addGlobalOptions(program: Command): void {
  program
    .hook('preAction', (_program, command) => {
      for (const [name, value] of Object.entries(command.optsWithGlobals())) {
        const source = command.getOptionValueSourceWithGlobals(name);
        command.setOptionValueWithSource(name, value, source);
      }
    })
    .option(
      '-e, --endpoint <url,...>',
      'nodes to contact, tried in order (env: MKV_ENDPOINT; default: the cluster running in ' +
        `${DEFAULT_DIRECTORY}, else http://127.0.0.1:8080 to :8083)`,
    )
    .option(
      '--tls-dir <dir>',
      'connect with TLS: trust the ca.crt in this directory, and present its tls.crt and tls.key ' +
        'if they exist (env: MKV_TLS_DIR)',
    )
    .option(
      '--token-file <file>',
      'authenticate with the token in this file (env: MKV_TOKEN_FILE, or the token in MKV_TOKEN)',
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
  /** The directory of `ca` and `keyPair`. */
  readonly tlsDirectory?: string;
}

/**
 * Returns the specified endpoints, else those of the running local cluster, else the defaults, with
 * the credentials for them.
 */
export async function endpointsOf(
  options: GlobalOptions,
  context: CommandContext,
): Promise<Endpoints> {
  const { environment } = context;
  const tlsDirectory = options.tlsDir ?? (environment['MKV_TLS_DIR'] || undefined);
  const { list, origin, isExplicit } = await findEndpoints(options, environment);
  const endpoints =
    tlsDirectory === undefined
      ? parseEndpoints(list)
      : parseEndpoints(isExplicit ? list : list.replaceAll('http://', ''), true);
  const token = await findToken(options.tokenFile, environment);
  const plain = endpoints.find((endpoint) => !isHttps(endpoint));
  if (token !== undefined && plain !== undefined) {
    throw usageError(
      `A token is never sent in plain text, but ${plain} does not use TLS: use https://, or remove --token-file, MKV_TOKEN_FILE and MKV_TOKEN`,
    );
  }
  const directory = tlsDirectory ?? (await localTlsDirectoryFor(endpoints));
  if (directory === undefined) return { endpoints, origin, isExplicit, token };
  const ca = await findTrusted(directory);
  const keyPair = token === undefined ? await usableKeyPair(directory, context) : undefined;
  return { endpoints, origin, isExplicit, ca, keyPair, token, tlsDirectory: directory };
}

async function findEndpoints(
  { endpoint }: GlobalOptions,
  { MKV_ENDPOINT: variable, MATRIXKV_CLUSTER_ID: clusterId }: Environment,
): Promise<{ readonly list: string } & Required<Pick<Endpoints, 'origin' | 'isExplicit'>>> {
  if (endpoint !== undefined) return { list: endpoint, origin: 'given', isExplicit: true };
  if (variable) return { list: variable, origin: 'variable', isExplicit: true };
  const local = await endpointsIn(DEFAULT_DIRECTORY);
  if (local !== undefined) return { list: local.join(), origin: 'local', isExplicit: false };
  // In a node's container, as with `kubectl exec`, the default address is that node's.
  return { list: DEFAULT_ENDPOINTS, origin: clusterId ? 'given' : 'guessed', isExplicit: false };
}

/** The certificates of the running local cluster are used only for that cluster's own addresses. */
async function localTlsDirectoryFor(endpoints: readonly string[]): Promise<string | undefined> {
  if (!endpoints.every(isHttps)) return undefined;
  const local = (await endpointsIn(DEFAULT_DIRECTORY)) ?? [];
  if (!endpoints.every((endpoint) => local.includes(endpoint))) return undefined;
  return clientDirectoryOf(DEFAULT_DIRECTORY, (await readCluster(DEFAULT_DIRECTORY)) ?? {});
}

/** Only warns of an unusable certificate, because a node without authentication needs none. */
async function usableKeyPair(
  directory: string,
  { terminal }: CommandContext,
): Promise<Target['keyPair']> {
  try {
    return await findKeyPair(directory);
  } catch (error) {
    terminal.note(`Warning: connecting without a certificate. ${CliError.from(error).message}`);
    return undefined;
  }
}

export async function callerOf(
  options: GlobalOptions,
  context: CommandContext,
): Promise<HttpCaller> {
  return new HttpCaller({ ...(await endpointsOf(options, context)), timeoutMs: options.timeout });
}

export async function apiOf(options: GlobalOptions, context: CommandContext): Promise<Api> {
  return new Api(await callerOf(options, context));
}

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
