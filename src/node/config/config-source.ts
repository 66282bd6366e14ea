// Collects option values from flags, environment variables and defaults, and validates single
// values. config.ts assembles the Config.

import { parseArgs } from 'node:util';
import { readHostPort } from '../../lib/kernel/cluster/node-names.ts';
import { environmentName } from '../../lib/kernel/cluster/option-variables.ts';
import { invalid } from '../../lib/kernel/errors.ts';
import { formatSize, type HostPort, parseDuration, parseSize } from '../../lib/kernel/quantity.ts';
import { OPTIONS, type Option, type OptionName } from './config-options.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export function reject(text: string): never {
  throw invalid(text);
}

/** The raw option values. Each reader validates a value and throws if it is invalid. */
export class OptionSource {
  readonly #values: ReadonlyMap<OptionName, string>;

  constructor(values: ReadonlyMap<OptionName, string>) {
    this.#values = values;
  }

  text(name: OptionName): string | undefined {
    return this.#values.get(name) ?? option(name).default;
  }

  isGiven(name: OptionName): boolean {
    return this.#values.has(name);
  }

  /** The options that were set. They are safe to show, because all secrets are in files. */
  given(): Readonly<Record<string, string>> {
    return Object.fromEntries(this.#values);
  }

  required(name: OptionName): string {
    const value = this.text(name) ?? '';
    return value === '' ? reject(`--${name} is missing: ${option(name).help}`) : value;
  }

  isSet(name: OptionName): boolean {
    return this.oneOf(name, ['true', 'false']) === 'true';
  }

  matching(name: OptionName, pattern: RegExp, example: string): string {
    const value = this.required(name);
    if (pattern.test(value)) return value;
    return reject(
      `--${name} ${value} is not a valid name: use at most 63 letters, digits, dots and dashes, ` +
        `such as ${example}`,
    );
  }

  oneOf<T extends string>(name: OptionName, allowed: readonly T[]): T {
    const value = this.required(name);
    const found = allowed.find((candidate) => candidate === value);
    return found ?? reject(`--${name} ${value} is not valid: use one of ${allowed.join(', ')}`);
  }

  integer(name: OptionName, range: { min: number; max: number }): number {
    const value = this.required(name);
    const number = /^\d{1,15}$/.test(value) ? Number(value) : Number.NaN;
    if (number >= range.min && number <= range.max) return number;
    return reject(
      `--${name} ${value} is out of range: use an integer from ${range.min} to ${range.max}`,
    );
  }

  size(name: OptionName, range: { min: number; max: number }): number {
    const value = this.required(name);
    const bytes = parseSize(value);
    if (bytes !== undefined && bytes >= range.min && bytes <= range.max) return bytes;
    return reject(
      `--${name} ${value} is not a size from ${formatSize(range.min)} to ${formatSize(range.max)}: ` +
        'use bytes or a unit, such as 64MiB',
    );
  }

  duration(name: OptionName, range: { min: number }): number {
    const value = this.required(name);
    const milliseconds = parseDuration(value);
    if (milliseconds !== undefined && milliseconds >= range.min && milliseconds <= 2 ** 31 - 1) {
      return milliseconds;
    }
    return reject(
      `--${name} ${value} is not a duration from ${range.min} ms to 24 days: ` +
        'use a number and ms, s, m or h, such as 5m',
    );
  }

  address(name: OptionName): HostPort {
    const value = this.required(name);
    return (
      readHostPort(value) ??
      reject(`--${name} ${value} is not an address: use HOST:PORT, such as 127.0.0.1:8080`)
    );
  }
}

export function readSource(argv: readonly string[], environment: Environment): OptionSource {
  const values = new Map<OptionName, string>();
  for (const name of optionNames()) {
    const value = environment[environmentName(name)];
    if (value !== undefined && value !== '') values.set(name, asWritten(name, value));
  }
  const flags = parseFlags(argv);
  for (const name of optionNames()) {
    const value = flags[name];
    if (value !== undefined) values.set(name, String(value));
  }
  return new OptionSource(values);
}

/**
 * Trims the value, because an environment file saved on Windows leaves a carriage return after each
 * one. The data directory is not trimmed: a node that was started that way keeps its data under
 * that exact name.
 */
function asWritten(name: OptionName, value: string): string {
  return name === 'data-dir' ? value : value.trim();
}

function parseFlags(argv: readonly string[]): Readonly<Record<string, unknown>> {
  const options = Object.fromEntries(
    optionNames().map((name) => {
      const { isSwitch, isRepeatable: multiple = false } = option(name);
      return [name, { type: isSwitch ? 'boolean' : 'string', multiple }] as const;
    }),
  );
  // parseArgs would split `-name=node0` into one short option for each character.
  const takesValue = (flag = ''): boolean =>
    flag.startsWith('--') && options[flag.slice(2)]?.type === 'string';
  const oneDash = argv.find((argument, at) => /^-[^-]/.test(argument) && !takesValue(argv[at - 1]));
  if (oneDash !== undefined) reject(`Unknown option '${oneDash}': options start with two dashes`);
  try {
    return parseArgs({ args: [...argv], options, strict: true, allowPositionals: false }).values;
  } catch (error) {
    // The parseArgs message names the flag, but its advice about `--` does not apply here.
    const text = error instanceof Error ? (error.message.split('. ')[0] ?? '') : String(error);
    return reject(`${text}: see --help for all options`);
  }
}

function optionNames(): OptionName[] {
  // Object.keys loses the key type; the table has exactly these keys.
  return Object.keys(OPTIONS) as OptionName[];
}

function option(name: OptionName): Option {
  return OPTIONS[name];
}
