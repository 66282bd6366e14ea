// An S3 server in memory that takes a fixed time for each request. No real server on the same
// machine could hold millions of objects without using the CPU time that is being measured, so it
// can also list series of objects that it computes from their index.

import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { ISOLATED_AWS_ENVIRONMENT } from '../../../src/lib/backup/testing/aws-isolation.ts';
import { pause } from '../../../test/harness/until.ts';

/** Objects of one folder whose names ascend with their index. */
export interface Series {
  readonly length: number;
  nameAt(index: number): string;
  modifiedAt(index: number): number;
  bytesAt(index: number): Uint8Array;
}

interface Listed {
  readonly name: string;
  readonly sizeBytes: number;
  readonly modifiedAt: number;
}

/** The stored objects of a folder follow its series. */
interface Folder {
  series?: Series & { readonly isDeleted: Uint8Array };
  readonly objects: Map<string, { readonly bytes: Uint8Array; readonly modifiedAt: number }>;
}

const SERIES_OBJECT_BYTES = 4096;
const NO_SUCH_KEY = '<Error><Code>NoSuchKey</Code></Error>';

export class SlowBucket {
  readonly url = 's3://bench';
  requests = 0;
  /** The objects of series that were deleted. */
  deleted = 0;
  onPut: (name: string) => void = () => {};
  readonly #server: Server;
  readonly #folders = new Map<string, Folder>();

  private constructor(latencyMs: number) {
    this.#server = createServer({ keepAliveTimeout: 60_000 }, (request, response) => {
      this.requests += 1;
      Promise.all([this.#respond(request), pause(latencyMs)]).then(
        ([body]) => response.writeHead(body === undefined ? 404 : 200).end(body ?? NO_SUCH_KEY),
        (error: unknown) => response.writeHead(500).end(String(error)),
      );
    });
  }

  static async start(latencyMs: number): Promise<SlowBucket> {
    const bucket = new SlowBucket(latencyMs);
    await once(bucket.#server.listen(0, '127.0.0.1'), 'listening');
    return bucket;
  }

  /** Points `mkv` at this server. */
  get environment(): NodeJS.ProcessEnv {
    // A TCP server has such an address.
    const { port } = this.#server.address() as AddressInfo;
    return {
      ...ISOLATED_AWS_ENVIRONMENT,
      AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${port}`,
      AWS_REGION: 'bench',
      AWS_ACCESS_KEY_ID: 'bench',
      AWS_SECRET_ACCESS_KEY: 'bench',
    };
  }

  put(name: string, bytes: Uint8Array, modifiedAt = Date.now()): void {
    this.#folderOf(name).objects.set(name, { bytes, modifiedAt });
    this.onPut(name);
  }

  /** Whether the name of a stored object starts with this. */
  has(start: string): boolean {
    return [...this.#folderOf(start).objects.keys()].some((name) => name.startsWith(start));
  }

  addSeries(series: Series): void {
    const isDeleted = new Uint8Array(series.length);
    this.#folderOf(series.nameAt(0)).series = { ...series, isDeleted };
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
  }

  async #respond(request: IncomingMessage): Promise<Uint8Array | string | undefined> {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://bucket');
    const name = decodeURIComponent(pathname).split('/').slice(2).join('/');
    const body = await buffer(request);
    if (request.method === 'GET') return name === '' ? this.#page(searchParams) : this.#get(name);
    if (request.method === 'PUT') this.put(name, body);
    else this.#delete(name === '' ? (body.toString().match(/(?<=<Key>)[^<]+/g) ?? []) : [name]);
    return request.method === 'POST' ? '<DeleteResult/>' : '';
  }

  #get(name: string): Uint8Array | undefined {
    const { series, objects } = this.#folderOf(name);
    const index = series === undefined ? -1 : indexAfter(series, name) - 1;
    const isInSeries = series?.isDeleted[index] === 0 && series.nameAt(index) === name;
    return isInSeries ? series.bytesAt(index) : objects.get(name)?.bytes;
  }

  #delete(names: readonly string[]): void {
    let index = -1;
    for (const name of names) {
      const { series, objects } = this.#folderOf(name);
      if (objects.delete(name) || series === undefined) continue;
      // The names usually come in order, which saves the search.
      const isNext = index + 1 < series.length && series.nameAt(index + 1) === name;
      index = isNext ? index + 1 : indexAfter(series, name) - 1;
      if (series.isDeleted[index] !== 0 || !(isNext || series.nameAt(index) === name)) continue;
      series.isDeleted[index] = 1;
      this.deleted += 1;
    }
  }

  #page(query: URLSearchParams): string {
    const prefix = query.get('prefix') ?? '';
    const after = query.get('continuation-token') ?? query.get('start-after') ?? '';
    const keysMax = Number(query.get('max-keys') ?? 1000);
    const entries = new Map<string, string>();
    let last: string | undefined;
    for (const folder of [...this.#folders.keys()].filter((one) => one.startsWith(prefix)).sort()) {
      const isRolledUp = query.has('delimiter') && folder !== prefix;
      const common = folder.slice(0, folder.indexOf('/', prefix.length) + 1);
      for (const object of this.#list(folder, after)) {
        if (entries.size === keysMax) return pageOf(entries.values(), last);
        last = isRolledUp ? `${common}~` : object.name;
        entries.set(
          last,
          isRolledUp
            ? `<CommonPrefixes><Prefix>${common}</Prefix></CommonPrefixes>`
            : contentsOf(object),
        );
        if (isRolledUp) break;
      }
    }
    return pageOf(entries.values(), undefined);
  }

  *#list(folder: string, after: string): Iterable<Listed> {
    const { series, objects } = this.#folderOf(folder);
    for (
      let index = series ? indexAfter(series, after) : 0;
      series && index < series.length;
      index += 1
    ) {
      if (series.isDeleted[index] === 1) continue;
      const modifiedAt = series.modifiedAt(index);
      yield { name: series.nameAt(index), sizeBytes: SERIES_OBJECT_BYTES, modifiedAt };
    }
    const stored = [...objects].filter(([name]) => name > after);
    for (const [name, { bytes, modifiedAt }] of stored.sort(([a], [b]) => (a < b ? -1 : 1))) {
      yield { name, sizeBytes: bytes.length, modifiedAt };
    }
  }

  #folderOf(name: string): Folder {
    const path = name.slice(0, name.lastIndexOf('/') + 1);
    const folder = this.#folders.get(path) ?? { objects: new Map() };
    this.#folders.set(path, folder);
    return folder;
  }
}

function indexAfter(series: Series, name: string): number {
  let [low, high] = [0, series.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (series.nameAt(middle) > name) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** It has the fields that Amazon S3 sends, because parsing them costs the client CPU time. */
function contentsOf({ name, sizeBytes, modifiedAt }: Listed): string {
  const modified = new Date(modifiedAt).toISOString();
  return `<Contents><Key>${name}</Key><LastModified>${modified}</LastModified><ETag>&quot;${'0'.repeat(32)}&quot;</ETag><Size>${sizeBytes}</Size><StorageClass>STANDARD</StorageClass></Contents>`;
}

function pageOf(entries: Iterable<string>, token: string | undefined): string {
  const next = token === undefined ? '' : `<NextContinuationToken>${token}</NextContinuationToken>`;
  return `<ListBucketResult><IsTruncated>${token !== undefined}</IsTruncated>${next}${[...entries].join('')}</ListBucketResult>`;
}
