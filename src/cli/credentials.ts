// Finds a command's token, client certificate and trusted authorities. Secrets come from files and
// the environment, because other users of a machine can see arguments.

import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isBearerToken, TOKEN_LENGTH_MAX } from '../lib/kernel/bearer-token.ts';
import { textOf } from '../lib/kernel/file-text.ts';
import { type KeyPair, keyPairProblem } from '../lib/tls/pem.ts';
import { readOptionalPem, readTrusted } from './certs/certificate-files.ts';
import { CliError, usageError } from './exit-codes.ts';
import { readSecretFile } from './limited-input.ts';
import type { Environment } from './output/terminal.ts';

/** Returns a credential's current value, because its file may change during `mkv verify`. */
export type Current<Value> = () => Promise<Value>;

/** Room for the longest token, and for whitespace. */
const TOKEN_FILE_BYTES_MAX = 4 * TOKEN_LENGTH_MAX;

/** `--token-file` overrides the environment. Returns undefined if no token is specified. */
export async function findToken(
  tokenFile: string | undefined,
  environment: Environment,
): Promise<Current<string> | undefined> {
  const { MKV_TOKEN: text, MKV_TOKEN_FILE: file } = environment;
  if (tokenFile === undefined && text && file) {
    throw usageError('Both MKV_TOKEN and MKV_TOKEN_FILE are set: unset one');
  }
  const path = tokenFile ?? (file || undefined);
  if (path === undefined) {
    if (!text) return undefined;
    const token = toToken(text, { source: 'MKV_TOKEN' });
    return async () => token;
  }
  const first = await readToken(path);
  // A pipe can be read only once.
  if (!(await stat(path)).isFile()) return async () => first;
  return rereading(first, () => readToken(path));
}

/** Returns undefined if the directory has no certificate. Throws if it has an unusable one. */
export async function findKeyPair(directory: string): Promise<Current<KeyPair> | undefined> {
  const first = await readKeyPair(directory);
  return first && rereading(first, () => readKeyPair(directory));
}

export async function findTrusted(directory: string): Promise<Current<string>> {
  return rereading(await readTrusted(directory), () => readTrusted(directory));
}

function rereading<Value>(first: Value, read: () => Promise<Value | undefined>): Current<Value> {
  let last = first;
  return async () => {
    // A file that is being replaced may be missing or incomplete for a moment.
    last = (await read().catch(() => undefined)) ?? last;
    return last;
  };
}

async function readToken(path: string): Promise<string> {
  let text: string;
  try {
    text = textOf(await readSecretFile(path, TOKEN_FILE_BYTES_MAX));
  } catch (error) {
    const reason = CliError.from(error).message;
    throw usageError(`Cannot read the token file ${path}: ${reason}`);
  }
  return toToken(text, { source: `The token file ${path}` });
}

function toToken(text: string, { source }: { readonly source: string }): string {
  const token = text.trim();
  if (isBearerToken(token)) return token;
  const problem = token === '' ? 'is empty' : 'must contain one token and nothing else';
  throw usageError(`${source} ${problem}`);
}

async function readKeyPair(directory: string): Promise<KeyPair | undefined> {
  const cert = await readOptionalPem(directory, 'tls.crt');
  const key = await readOptionalPem(directory, 'tls.key');
  if (cert === undefined && key === undefined) return undefined;
  const names = { cert: join(directory, 'tls.crt'), key: join(directory, 'tls.key') };
  if (cert === undefined || key === undefined) {
    throw usageError(`${cert === undefined ? names.cert : names.key} does not exist`);
  }
  const problem = keyPairProblem({ cert, key }, names);
  if (problem === undefined) return { cert, key };
  throw usageError(problem);
}
