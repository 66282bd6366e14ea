// Interprets the LOCATION argument. A mistyped URL is an error, because it would otherwise become a
// directory that nobody looks for. The messages do not quote a URL, which may contain a secret.

import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type CliError, usageError } from '../exit-codes.ts';

export type Location =
  | { readonly type: 'directory'; readonly path: string }
  /** The prefix is empty, or ends in `/`. */
  | { readonly type: 's3'; readonly bucket: string; readonly prefix: string };

const FORMS = 'use a directory or s3://BUCKET[/PREFIX]';
const ENDPOINT_HINT = 'For S3-compatible storage, pass its URL with --s3-endpoint';

/** Throws a CliError. The path of a directory is absolute. */
export function parseLocation(text: string): Location {
  const trimmed = text.trim();
  if (trimmed === '') throw invalid(`is empty: ${FORMS}`);
  if (/\p{Cc}/u.test(trimmed)) throw invalid('contains a control character');
  if (/^s3:\/\//i.test(trimmed)) return toBucket(trimmed.slice('s3://'.length));
  if (/^file:/i.test(trimmed)) return { type: 'directory', path: pathOfUrl(trimmed) };
  // A scheme has at least two characters, unlike a Windows drive.
  if (/^s3(?::|\/\/)|^[^/\\]{2,}:[/\\]|:\/\//i.test(trimmed)) {
    throw invalid(`looks like a URL that is not supported: ${FORMS}. ${ENDPOINT_HINT}`);
  }
  if (trimmed !== text) throw invalid('starts or ends with whitespace');
  return { type: 'directory', path: resolve(expandHome(text)) };
}

/** A shell leaves `~` alone in quotes and after `--option=`. */
export function expandHome(path: string): string {
  if (!path.startsWith('~')) return path;
  if (/^~(?:$|[/\\])/.test(path)) return join(homedir(), path.slice(1));
  throw usageError(`Cannot expand the ~ in ${path}: use the full path`);
}

function toBucket(path: string): Location {
  if (/^[^/]*:.*@/.test(path)) {
    throw invalid('must not contain credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY');
  }
  if (path.includes('?')) {
    throw invalid('must not contain a query: use AWS_REGION and --s3-endpoint');
  }
  const [bucket = '', ...rest] = path.split('/');
  if (!/^[a-z0-9][\w.-]{2,254}$/i.test(bucket)) {
    throw invalid(`has no valid bucket name after s3://. ${ENDPOINT_HINT}`);
  }
  const folders = rest.filter((folder) => folder !== '');
  // Servers disagree on whether these are names or steps in a path.
  if (folders.some((folder) => folder === '.' || folder === '..')) {
    throw invalid('must not have . or .. in its prefix');
  }
  return { type: 's3', bucket, prefix: folders.map((folder) => `${folder}/`).join('') };
}

function pathOfUrl(url: string): string {
  const error = invalid('is not a file URL such as file:///var/backups: use a plain path');
  if (!/^file:\//i.test(url) || /[?#]|%00/.test(url)) throw error;
  try {
    return resolve(fileURLToPath(url));
  } catch {
    throw error;
  }
}

function invalid(problem: string): CliError {
  return usageError(`The location ${problem}`);
}
