// Reads the S3 settings from the standard AWS_* variables. The SDK would read most of them itself,
// but it ignores AWS_DEFAULT_REGION and AWS_CA_BUNDLE, and it does not trim the line break that a
// Kubernetes Secret often ends in.

import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { S3Credentials, S3Settings } from '../../lib/backup/stores/s3-settings.ts';
import { textOf } from '../../lib/kernel/file-text.ts';
import { type TrustOptions, trustOptions } from '../../lib/tls/trust-anchors.ts';
import { CliError, usageError } from '../exit-codes.ts';
import type { Environment } from '../output/terminal.ts';

/** What S3-compatible servers expect unless they are configured otherwise. */
const CUSTOM_ENDPOINT_REGION = 'us-east-1';

type Variables = (name: string) => string | undefined;

/** `s3Endpoint` overrides the environment. */
export async function readS3Environment(
  environment: Environment,
  s3Endpoint: string | undefined,
): Promise<Omit<S3Settings, 'bucket' | 'prefix'>> {
  const variable: Variables = (name) => environment[name]?.trim() || undefined;
  const url = s3Endpoint ?? variable('AWS_ENDPOINT_URL_S3') ?? variable('AWS_ENDPOINT_URL');
  const endpoint = url === undefined ? undefined : toEndpoint(url);
  const region = variable('AWS_REGION') ?? variable('AWS_DEFAULT_REGION');
  const bundle = variable('AWS_CA_BUNDLE');
  return {
    endpoint,
    region: region ?? (endpoint && CUSTOM_ENDPOINT_REGION),
    credentials: credentialsIn(variable),
    trust: bundle === undefined ? undefined : await readBundle(bundle),
  };
}

function toEndpoint(text: string): string {
  const subject = 'The S3 endpoint (--s3-endpoint, AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL)';
  if (!/^\s*https?:\/\//i.test(text) || !URL.canParse(text)) {
    throw usageError(`${subject} must be a URL such as https://s3.example.com:9000`);
  }
  const { username, password, search, hash, origin, pathname } = new URL(text);
  if (username || password || search || hash) {
    throw usageError(`${subject} must not contain credentials or a query`);
  }
  return origin + pathname.replace(/\/+$/, '');
}

function credentialsIn(variable: Variables): S3Credentials | undefined {
  const accessKeyId = variable('AWS_ACCESS_KEY_ID');
  const secretAccessKey = variable('AWS_SECRET_ACCESS_KEY');
  const sessionToken = variable('AWS_SESSION_TOKEN');
  if (accessKeyId === undefined && secretAccessKey === undefined) return undefined;
  if (accessKeyId === undefined || secretAccessKey === undefined) {
    throw usageError('Set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither');
  }
  return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
}

async function readBundle(path: string): Promise<TrustOptions> {
  try {
    const pem = textOf(await readFile(path));
    // TLS silently ignores a file without certificates.
    new X509Certificate(pem);
    return trustOptions(pem);
  } catch (error) {
    const reason = CliError.from(error).message;
    throw usageError(`Cannot read a PEM certificate from AWS_CA_BUNDLE: ${reason}`);
  }
}
