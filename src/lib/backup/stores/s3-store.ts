// An ObjectStore in a bucket of Amazon S3 or of compatible storage. Import this file on demand,
// because the AWS SDK takes long to load.
//
// The SDK's own retries are off: they last under a second, and they end when the response headers
// arrive, so they do not cover a body that breaks off (aws-sdk-js-v3#8098).

import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import {
  DeleteObjectCommand,
  DeleteObjectsCommand,
  GetObjectCommand,
  type GetObjectCommandOutput,
  ListObjectsV2Command,
  type ListObjectsV2CommandInput,
  type ListObjectsV2CommandOutput,
  NoSuchKey,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { type Clock, sleep } from '../../kernel/clock.ts';
import type { MatrixError } from '../../kernel/errors.ts';
import type { Random } from '../../kernel/random.ts';
import { nextBackoffMs } from '../../retry/backoff.ts';
import type { ObjectStore, StoredObject } from '../api/object-store.ts';
import { Slots } from '../tasks/slots.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';
import {
  CHECK_ENDPOINT,
  isExpiredToken,
  isRefusal,
  printable,
  type S3Action,
  S3Error,
  s3Error,
  translateCredentialsError,
  translateS3Error,
  UNDO_ARCHIVING,
} from './s3-errors.ts';
import { formatS3Location, type S3Settings } from './s3-settings.ts';

export interface S3StoreOptions {
  readonly settings: S3Settings;
  readonly clock: Clock;
  readonly random: Random;
  readonly limits?: Partial<S3Limits>;
  /** Called when a request fails for the first time and will be retried. */
  readonly onRetry?: (error: MatrixError) => void;
}

export interface S3Limits {
  /** An attempt fails after this long without a byte sent or received. */
  readonly idleTimeoutMs: number;
  /** How long a request is retried after its first failure. It outlasts a server restart. */
  readonly retryMs: number;
  /** Replaces `retryMs` for the first request, whose failure usually means a wrong endpoint. */
  readonly openRetryMs: number;
  readonly pageObjectsMax: number;
}

const DEFAULT_LIMITS: S3Limits = {
  idleTimeoutMs: 20_000,
  retryMs: 180_000,
  openRetryMs: 3_000,
  pageObjectsMax: 1_000,
};
const BACKOFF = { firstMs: 100, maxMs: 2_000 };
/** How often one request is repeated with new credentials. */
const RENEWALS_MAX = 2;
/** Leaves most of the SDK's 50 connections to other requests, such as the refresh of a lock. */
const SINGLE_DELETES_MAX = 16;

interface Call {
  readonly action: S3Action;
  readonly signal: AbortSignal | undefined;
  readonly retryMs?: number;
  readonly beforeAttempt?: (() => void) | undefined;
}

interface SendOptions {
  readonly abortSignal?: AbortSignal;
}

/** The server does not sort a listing, or cannot start it after a name. */
class Unordered extends S3Error {}

export class S3Store implements ObjectStore {
  readonly location: string;
  readonly #options: S3StoreOptions;
  readonly #limits: S3Limits;
  readonly #client: S3Client;
  readonly #singleDeletes = new Slots(SINGLE_DELETES_MAX);
  /** Once false, as for a directory bucket, each listing is read whole and sorted here. */
  #isOrdered = true;

  private constructor(options: S3StoreOptions) {
    this.location = formatS3Location(options.settings);
    this.#options = options;
    this.#limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.#client = createClient(options.settings, this.#limits);
  }

  /**
   * Checks the endpoint, the credentials and the bucket, because some servers create a missing
   * bucket on the first write. It lists the prefix: a policy for one prefix forbids HeadBucket.
   */
  static async open(options: S3StoreOptions, signal?: AbortSignal): Promise<S3Store> {
    const store = new S3Store(options);
    try {
      const page = { Prefix: options.settings.prefix, MaxKeys: 1 };
      await store.#listPage(page, { signal, retryMs: store.#limits.openRetryMs });
      return store;
    } catch (error) {
      store.close();
      throw error;
    }
  }

  async put(name: string, bytes: Uint8Array, signal?: AbortSignal): Promise<void> {
    // A bucket with an Object Lock retention rejects an upload without a checksum.
    const object = { ...this.#address(name), Body: bytes, ContentMD5: md5Of(bytes) };
    await this.#retry({ action: 'PutObject', signal }, (options) =>
      this.#client.send(new PutObjectCommand(object), options),
    );
  }

  async get(name: string, bytesMax: number, signal?: AbortSignal): Promise<Uint8Array | undefined> {
    const object = this.#address(name);
    return await this.#retry({ action: 'GetObject', signal }, async (options) => {
      try {
        const response = await this.#client.send(new GetObjectCommand(object), options);
        return await this.#readBody(response, { name, bytesMax });
      } catch (error) {
        // A 404 may also come from a missing bucket, or from a proxy without a backend.
        if (error instanceof NoSuchKey) return undefined;
        throw error;
      }
    });
  }

  async *list(prefix: string, signal?: AbortSignal, startAfter = ''): AsyncIterable<StoredObject> {
    if (this.#isOrdered) {
      let last: string | undefined;
      try {
        for await (const objects of this.#objects({ prefix, startAfter }, signal)) {
          if (!isAscending(objects, { startAfter, last })) {
            const reason = `the listing of ${prefix} is not in ascending order. Try again`;
            throw new Unordered('UNAVAILABLE', `Cannot use ${this.location}: ${reason}`);
          }
          last = objects.at(-1)?.name ?? last;
          yield* objects;
        }
        return;
      } catch (error) {
        if (!(error instanceof Unordered)) throw error;
        if (last !== undefined) {
          this.#isOrdered = false;
          throw error;
        }
      }
    }
    const all: StoredObject[] = [];
    for await (const objects of this.#objects({ prefix, startAfter: '' }, signal)) {
      all.push(...objects.filter(({ name }) => name > startAfter));
    }
    // Only now, because a storage that rejects every listing for a moment may still be ordered.
    this.#isOrdered = false;
    yield* all.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async folders(prefix: string, signal?: AbortSignal): Promise<string[]> {
    const request = { Prefix: this.#options.settings.prefix + prefix, Delimiter: '/' };
    const names = new Set<string>();
    for await (const page of this.#pages(request, signal)) {
      for (const { Prefix } of page.CommonPrefixes ?? []) {
        const name = Prefix?.slice(request.Prefix.length, -1);
        if (name) names.add(name);
      }
    }
    return [...names].sort();
  }

  async delete(name: string, signal?: AbortSignal, beforeAttempt?: () => void): Promise<void> {
    const object = this.#address(name);
    await this.#retry({ action: 'DeleteObject', signal, beforeAttempt }, async (options) => {
      try {
        await this.#client.send(new DeleteObjectCommand(object), options);
      } catch (error) {
        // Unlike Amazon S3, Google Cloud Storage reports a missing object.
        if (!(error instanceof Error && error.name === 'NoSuchKey')) throw error;
      }
    });
  }

  async deleteMany(
    names: readonly string[],
    signal?: AbortSignal,
    beforeAttempt?: () => void,
  ): Promise<void> {
    const call = { action: 'DeleteObject', signal, beforeAttempt } as const;
    const items =
      names.length > 1
        ? await this.#retry(call, (options) => this.#deleteBatch(names, options))
        : names;
    // A single delete retries a transient failure, and explains a permanent one.
    await forEachConcurrently({ items, tasksMax: SINGLE_DELETES_MAX, signal }, (name, signal) =>
      this.#singleDeletes.run(() => this.delete(name, signal, beforeAttempt)),
    );
  }

  close(): void {
    this.#client.destroy();
  }

  #address(name: string): { Bucket: string; Key: string } {
    const { bucket, prefix } = this.#options.settings;
    return { Bucket: bucket, Key: prefix + name };
  }

  /** Returns the names that may be left. Google Cloud Storage, for one, lacks DeleteObjects. */
  async #deleteBatch(names: readonly string[], options: SendOptions): Promise<readonly string[]> {
    const { bucket, prefix } = this.#options.settings;
    const Objects = names.map((name) => ({ Key: prefix + name }));
    const command = new DeleteObjectsCommand({ Bucket: bucket, Delete: { Objects, Quiet: true } });
    useContentMd5(command);
    try {
      const { Errors = [] } = await this.#client.send(command, options);
      const failed = new Set(Errors.map(({ Key }) => Key));
      const left = names.filter((name) => failed.has(prefix + name));
      return left.length === failed.size ? left : names;
    } catch (error) {
      if (isRefusal(error)) return names;
      throw error;
    }
  }

  /** The objects of each page, in the server's order. */
  async *#objects(
    { prefix, startAfter }: { readonly prefix: string; readonly startAfter: string },
    signal: AbortSignal | undefined,
  ): AsyncIterable<StoredObject[]> {
    const { settings, clock } = this.#options;
    const root = settings.prefix;
    const request = {
      Prefix: root + prefix,
      StartAfter: startAfter ? root + startAfter : undefined,
    };
    for await (const page of this.#pages(request, signal)) {
      const objects: StoredObject[] = [];
      for (const { Key, Size, LastModified, StorageClass } of page.Contents ?? []) {
        // Web consoles create an empty object that ends in a slash for each folder.
        if (Key === undefined || Key.endsWith('/')) continue;
        // Rejects archived objects: a backup would reuse them unread, and could not be restored.
        if (StorageClass === 'GLACIER' || StorageClass === 'DEEP_ARCHIVE') {
          const reason = `${printable(Key)} is archived in ${StorageClass}. ${UNDO_ARCHIVING}`;
          throw s3Error('UNSUPPORTED', { settings, reason });
        }
        // An object of unknown age counts as new, which protects it from pruning.
        const modifiedAt = LastModified?.getTime() ?? clock.wallNow();
        objects.push({ name: Key.slice(root.length), sizeBytes: Size ?? 0, modifiedAt });
      }
      yield objects;
    }
  }

  async *#pages(
    request: Omit<ListObjectsV2CommandInput, 'Bucket'>,
    signal: AbortSignal | undefined,
  ): AsyncIterable<ListObjectsV2CommandOutput> {
    const MaxKeys = this.#limits.pageObjectsMax;
    let token: string | undefined;
    do {
      // Not every server accepts StartAfter beside a token.
      const position =
        token === undefined ? {} : { ContinuationToken: token, StartAfter: undefined };
      const page = await this.#listPage({ ...request, MaxKeys, ...position }, { signal });
      yield page;
      const next = page.IsTruncated === false ? undefined : page.NextContinuationToken;
      if (next !== undefined && next === token) {
        const reason = 'a listing returns the same page again';
        throw s3Error('UNAVAILABLE', { settings: this.#options.settings, reason });
      }
      token = next;
    } while (token !== undefined);
  }

  async #listPage(
    request: Omit<ListObjectsV2CommandInput, 'Bucket'>,
    call: Omit<Call, 'action'>,
  ): Promise<ListObjectsV2CommandOutput> {
    const { settings } = this.#options;
    return await this.#retry({ ...call, action: 'ListBucket' }, async (options) => {
      const command = new ListObjectsV2Command({ ...request, Bucket: settings.bucket });
      const page = await this.#client.send(command, options).catch((error: unknown) => {
        if (request.StartAfter === undefined || !isRefusal(error)) throw error;
        throw new Unordered('UNSUPPORTED', `${this.location} lacks StartAfter`, { cause: error });
      });
      // The SDK reads any web page as an empty listing. An incomplete listing would let pruning
      // delete the chunks of a backup that it did not see.
      if (page.IsTruncated === false || page.NextContinuationToken) return page;
      const reason = `the response is not an S3 listing. ${CHECK_ENDPOINT}`;
      throw s3Error('UNAVAILABLE', { settings, reason });
    });
  }

  async #readBody(
    { Body, ContentLength }: GetObjectCommandOutput,
    { name, bytesMax }: { readonly name: string; readonly bytesMax: number },
  ): Promise<Uint8Array> {
    if (!(Body instanceof Readable)) throw new Error('The response has no body');
    const checkSize = (sizeBytes: number): void => {
      if (sizeBytes <= bytesMax) return;
      Body.destroy();
      const reason = `${name} is larger than the expected ${bytesMax} bytes`;
      throw s3Error('TOO_LARGE', { settings: this.#options.settings, reason });
    };
    checkSize(ContentLength ?? 0);
    const parts: Uint8Array[] = [];
    let length = 0;
    for await (const part of Body) {
      length += part.length;
      checkSize(length);
      parts.push(part);
    }
    return Buffer.concat(parts, length);
  }

  async #retry<Result>(
    { action, signal, retryMs = this.#limits.retryMs, beforeAttempt }: Call,
    attempt: (options: SendOptions) => Promise<Result>,
  ): Promise<Result> {
    const { settings, clock, random, onRetry } = this.#options;
    let deadline: number | undefined;
    for (let round = 0; ; round += 1) {
      signal?.throwIfAborted();
      beforeAttempt?.();
      try {
        return await this.#withCredentials(() => {
          // Getting the credentials may take long, so the checks follow it.
          signal?.throwIfAborted();
          beforeAttempt?.();
          return attempt(signal === undefined ? {} : { abortSignal: signal });
        });
      } catch (cause) {
        signal?.throwIfAborted();
        const error = translateS3Error(cause, { settings, action });
        deadline ??= clock.now() + retryMs;
        if (error.code !== 'UNAVAILABLE' || clock.now() >= deadline) throw error;
        if (round === 0) onRetry?.(error);
      }
      await sleep(clock, nextBackoffMs(random, { ...BACKOFF, round }), signal);
    }
  }

  /** Repeats the attempt if its token has expired and the source of the credentials has another. */
  async #withCredentials<Result>(attempt: () => Promise<Result>): Promise<Result> {
    let token = await this.#sessionToken();
    for (let renewals = 0; ; renewals += 1) {
      try {
        return await attempt();
      } catch (error) {
        if (!isExpiredToken(error) || renewals === RENEWALS_MAX) throw error;
        const expired = token;
        // The SDK or a concurrent request may have renewed it already.
        token = await this.#sessionToken();
        if (token === expired) token = await this.#sessionToken({ forceRefresh: true });
        if (token === expired) throw error;
      }
    }
  }

  /** Gets the credentials apart from the request, so that a failure of STS is not blamed on S3. */
  async #sessionToken(options: { forceRefresh?: boolean } = {}): Promise<string | undefined> {
    try {
      return (await this.#client.config.credentials(options)).sessionToken;
    } catch (error) {
      throw translateCredentialsError(error, this.#options.settings);
    }
  }
}

/** Compares only within a folder, because servers differ in where they put a subfolder. */
function isAscending(
  objects: readonly StoredObject[],
  { startAfter, last = '' }: { readonly startAfter: string; readonly last: string | undefined },
): boolean {
  const folderOf = (name: string): string => name.slice(0, name.lastIndexOf('/'));
  return objects.every(({ name }, at) => {
    const previous = objects[at - 1]?.name ?? last;
    return name > startAfter && (name >= previous || folderOf(name) !== folderOf(previous));
  });
}

/** The SDK sends a CRC32 instead, which older servers reject (aws-sdk-js-v3#6920). */
function useContentMd5(command: DeleteObjectsCommand): void {
  command.middlewareStack.add(
    (next) => (args) => {
      // The SDK has serialized the request before this step.
      const { headers, body } = args.request as { headers: Record<string, string>; body: string };
      for (const name of Object.keys(headers))
        if (name.includes('-checksum-')) delete headers[name];
      headers['content-md5'] = md5Of(body);
      return next(args);
    },
    { step: 'build', priority: 'low' },
  );
}

function md5Of(body: Uint8Array | string): string {
  return createHash('md5').update(body).digest('base64');
}

function createClient(settings: S3Settings, { idleTimeoutMs }: S3Limits): S3Client {
  const { endpoint, region, credentials, trust } = settings;
  return new S3Client({
    ...(endpoint !== undefined && { endpoint, forcePathStyle: true }),
    ...(region !== undefined && { region }),
    // Passes a copy, because the SDK adds fields to the object.
    ...(credentials !== undefined && { credentials: { ...credentials } }),
    maxAttempts: 1,
    // Other storages reject the default checksum headers (aws-sdk-js-v3#6810). An upload has
    // Content-MD5 instead, and the backup format checks every download.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    // The SDK opens a new connection for every request with this header.
    expectContinueHeader: false,
    requestHandler: {
      connectionTimeout: idleTimeoutMs,
      socketTimeout: idleTimeoutMs,
      ...(trust !== undefined && { httpsAgent: trust }),
    },
  });
}
