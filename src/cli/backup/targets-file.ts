// Reads the file of `mkv backup follow --targets`, and the secrets that its targets name.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CREDENTIALS, type FollowTarget, S3_TARGET, TARGET } from '../../lib/api/follow-targets.ts';
import { isScheduleName } from '../../lib/backup/format/manifest-owner.ts';
import { ignoring, messageOf } from '../../lib/kernel/error-text.ts';
import { textOf } from '../../lib/kernel/file-text.ts';
import { parseObject } from '../../lib/kernel/json-reader.ts';
import { checked, listOf } from '../../lib/kernel/json-shape.ts';
import { usageError } from '../exit-codes.ts';
import type { Environment } from '../output/terminal.ts';
import { parseInterval, parseRate } from './storage-options.ts';

export interface ParsedTarget extends FollowTarget {
  readonly fullEveryMs: number | undefined;
  readonly bytesPerSecondMax: number | undefined;
}

export async function readTargets(path: string): Promise<readonly ParsedTarget[]> {
  try {
    const json = parseObject(textOf(await readFile(path)));
    const { targets } = checked(json, { targets: listOf(TARGET) });
    const names = new Set(targets.map(({ name }) => name));
    if (names.size === 0) throw new Error('It has no target');
    if (names.size < targets.length) throw new Error('Two targets have the same name');
    return targets.map(parseTarget);
  } catch (error) {
    throw usageError(`Cannot use the targets file ${path}: ${messageOf(error)}`);
  }
}

/** The variables for the target's S3 store. Its own settings replace those of the process. */
export async function environmentOf(
  { s3 = {} }: FollowTarget,
  inherited: Environment,
): Promise<Environment> {
  const { endpoint, region, caBundle, credentialsDirectory: directory } = s3;
  const environment = {
    ...inherited,
    ...(endpoint && { AWS_ENDPOINT_URL_S3: endpoint }),
    ...(region && { AWS_REGION: region }),
    ...(caBundle && { AWS_CA_BUNDLE: caBundle }),
  };
  if (directory === undefined) return environment;
  const values = await Promise.all(CREDENTIALS.map((name) => readIfExists(join(directory, name))));
  // Without this check, the target would use the credentials of the process.
  if (!values[0]?.trim() || !values[1]?.trim()) {
    throw usageError(
      `The credentials are missing: ${directory} lacks ${CREDENTIALS[0]} or ${CREDENTIALS[1]}`,
    );
  }
  const entries = CREDENTIALS.map((name, index) => [name, values[index]]);
  return { ...environment, ...Object.fromEntries(entries) };
}

/** Changes whenever one of the target's files does. Never rejects. */
export async function readSecrets({ keyFile, s3 = {} }: FollowTarget): Promise<string> {
  const { caBundle, credentialsDirectory: directory } = s3;
  const credentials = directory ? CREDENTIALS.map((name) => join(directory, name)) : [];
  const paths = [keyFile, caBundle, ...credentials].filter((path) => path !== undefined);
  return (await Promise.all(paths.map((path) => readFile(path, 'hex').catch(messageOf)))).join();
}

function parseTarget(target: FollowTarget): ParsedTarget {
  const { name, keyspaces, schedule, keep, fullEvery, rate, s3 = {} } = target;
  // A mistyped keyFile must not leave the backups unencrypted.
  const unknown =
    Object.keys(target).find((field) => !Object.hasOwn(TARGET, field)) ??
    Object.keys(s3).find((field) => !Object.hasOwn(S3_TARGET, field));
  try {
    if (unknown !== undefined) throw new Error(`The field ${unknown} is unknown`);
    if (keyspaces.length === 0) throw new Error('It needs a keyspace');
    if (schedule !== undefined && !isScheduleName(schedule)) throw new Error('schedule is invalid');
    if (keep === 0) throw new Error('keep must be at least 1');
    return {
      ...target,
      fullEveryMs: fullEvery === undefined ? undefined : parseInterval(fullEvery),
      bytesPerSecondMax: rate === undefined ? undefined : parseRate(rate),
    };
  } catch (error) {
    throw new Error(`Target ${name}: ${messageOf(error)}`, { cause: error });
  }
}

function readIfExists(path: string): Promise<string | undefined> {
  return readFile(path, 'utf8').catch(ignoring('ENOENT'));
}
