// Serves the web console: the static files that `npm ci` builds from `src/console`. The console
// uses only the public API, so these routes grant nothing beyond the files themselves.

import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { extname } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { reasonOf } from '../../../lib/kernel/error-text.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import {
  emptyResponse,
  type Headers,
  headerOf,
  PROBE,
  type Route,
  type RouteResponse,
  rawResponse,
  textResponse,
} from './route.ts';

/** This path is valid both from `src` in the repository and from `dist` in a package or image. */
const BUILD_DIRECTORY = new URL('../../../../dist/console/', import.meta.url);

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.txt': 'text/plain; charset=utf-8',
};

/**
 * The console displays untrusted keys and values. It may load only its own files, cannot turn a
 * string into markup or code, and cannot be framed. A stored value cannot be loaded as a script
 * either, because values are served as `application/octet-stream` with `nosniff`.
 */
const SECURITY_HEADERS = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; '),
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'referrer-policy': 'same-origin',
} as const;

interface ConsoleFile {
  readonly contentType: string;
  readonly etag: string;
  readonly plain: Uint8Array;
  readonly gzipped: Uint8Array;
}

type ConsoleFiles = ReadonlyMap<string, ConsoleFile>;

const STATIC = { ...PROBE, permission: 'none' } as const;

export function consoleRoutes(directory: URL = BUILD_DIRECTORY): Route[] {
  // The first request loads all files. A request then only selects one, and never names a path.
  let files: Promise<ConsoleFiles> | undefined;
  const serve = async (name: string, headers: Headers): Promise<RouteResponse> => {
    files ??= loadFiles(directory).catch((cause: unknown) => {
      files = undefined;
      // Cut the message at the comma, to hide the file path from callers without credentials.
      const [reason] = reasonOf(cause).split(',');
      const text = `This build does not include the web console: run \`npm ci\` to build it (${reason})`;
      throw new MatrixError('UNSUPPORTED', text, { cause });
    });
    const file = (await files).get(name);
    if (file === undefined) throw new MatrixError('NOT_FOUND', 'The console has no such file');
    return fileResponse(file, headers);
  };
  return [
    { ...STATIC, path: '/console', summary: 'Redirects to /console/', handle: redirectToConsole },
    {
      ...STATIC,
      path: '/console/',
      summary: 'The web console',
      handle: ({ headers }) => serve('index.html', headers),
    },
    {
      ...STATIC,
      path: '/console/{file}',
      summary: 'A script, style sheet or image of the web console',
      handle: ({ params, headers }) => serve(params['file'] ?? '', headers),
    },
  ];
}

/** `Accept` alone is not enough, because Java's HttpURLConnection asks for HTML by default. */
export function isBrowserNavigation(headers: Headers): boolean {
  const acceptsHtml = headerOf(headers, 'accept')?.includes('text/html') ?? false;
  return acceptsHtml && (headerOf(headers, 'user-agent')?.startsWith('Mozilla/') ?? false);
}

/** The location is relative, so that it stays correct behind a proxy that adds a path prefix. */
export function redirectToConsole(): RouteResponse {
  const response = textResponse('The web console is at /console/\n', 302);
  return { ...response, headers: { ...response.headers, location: 'console/' } };
}

async function loadFiles(directory: URL): Promise<ConsoleFiles> {
  const files = new Map<string, ConsoleFile>();
  for (const name of await readdir(directory)) {
    const contentType = CONTENT_TYPES[extname(name)];
    if (contentType === undefined) continue;
    const plain = await readFile(new URL(name, directory));
    // The tag is weak, because it covers both encodings.
    const etag = `W/"${createHash('sha256').update(plain).digest('base64url')}"`;
    files.set(name, { contentType, etag, plain, gzipped: await promisify(gzip)(plain) });
  }
  return files;
}

function fileResponse(file: ConsoleFile, request: Headers): RouteResponse {
  // Browsers revalidate on every load, so an upgraded node serves its new console immediately.
  const caching = { 'cache-control': 'no-cache', etag: file.etag, vary: 'accept-encoding' };
  const common = { ...SECURITY_HEADERS, ...caching };
  if (headerOf(request, 'if-none-match')?.includes(file.etag)) return emptyResponse(304, common);
  const headers = { ...common, 'content-type': file.contentType };
  if (!acceptsGzip(request)) return rawResponse(file.plain, headers);
  return rawResponse(file.gzipped, { ...headers, 'content-encoding': 'gzip' });
}

/** A quality of 0 means "not acceptable" (RFC 9110, 12.4.2). */
function acceptsGzip(headers: Headers): boolean {
  const codings = (headerOf(headers, 'accept-encoding') ?? '').toLowerCase().split(',');
  return codings.some((coding) => {
    const [name = '', weight = 'q=1'] = coding.split(';').map((part) => part.trim());
    return name === 'gzip' && Number(weight.slice('q='.length)) > 0;
  });
}
