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
import {
  CHECK_ENDPOINT,
  isExpiredToken,
  printable,
  type S3Action,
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

interface Call {
  readonly action: S3Action;
  readonly signal: AbortSignal | undefined;
  readonly retryMs?: number;
  readonly beforeAttempt?: (() => void) | undefined;
}

export class S3Store implements ObjectStore {
  readonly location: string;
  readonly #options: S3StoreOptions;
  readonly #limits: S3Limits;
  readonly #client: S3Client;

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
    const checksum = createHash('md5').update(bytes).digest('base64');
    const object = { ...this.#address(name), Body: bytes, ContentMD5: checksum };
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

  async *list(
    prefix: string,
    signal?: AbortSignal,
    startAfter?: string,
  ): AsyncIterable<StoredObject> {
    const root = this.#options.settings.prefix;
    const request = { Prefix: root + prefix, StartAfter: startAfter && root + startAfter };
    for await (const page of this.#pages(request, signal)) {
      for (const { Key, Size, LastModified, StorageClass } of page.Contents ?? []) {
        // Web consoles create an empty object that ends in a slash for each folder.
        if (Key === undefined || Key.endsWith('/')) continue;
        // Rejects archived objects: a backup would reuse them unread, and could not be restored.
        if (StorageClass === 'GLACIER' || StorageClass === 'DEEP_ARCHIVE') {
          const reason = `${printable(Key)} is archived in ${StorageClass}. ${UNDO_ARCHIVING}`;
          throw s3Error('UNSUPPORTED', { settings: this.#options.settings, reason });
        }
        // An object of unknown age counts as new, which protects it from pruning.
        const modifiedAt = LastModified?.getTime() ?? this.#options.clock.wallNow();
        yield { name: Key.slice(root.length), sizeBytes: Size ?? 0, modifiedAt };
      }
    }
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
    if (names.length === 0) return;
    const { bucket, prefix } = this.#options.settings;
    const Objects = names.map((name) => ({ Key: prefix + name }));
    await this.#retry({ action: 'DeleteObject', signal, beforeAttempt }, async (options) => {
      const command = new DeleteObjectsCommand({
        Bucket: bucket,
        Delete: { Objects, Quiet: true },
      });
      const [failure] = (await this.#client.send(command, options)).Errors ?? [];
      if (failure) throw Object.assign(new Error(failure.Message), { name: failure.Code });
    });
  }

  close(): void {
    this.#client.destroy();
  }

  #address(name: string): { Bucket: string; Key: string } {
    const { bucket, prefix } = this.#options.settings;
    return { Bucket: bucket, Key: prefix + name };
  }

  async *#pages(
    request: Omit<ListObjectsV2CommandInput, 'Bucket'>,
    signal: AbortSignal | undefined,
  ): AsyncIterable<ListObjectsV2CommandOutput> {
    const MaxKeys = this.#limits.pageObjectsMax;
    let token: string | undefined;
    do {
      const page = await this.#listPage(
        { ...request, MaxKeys, ContinuationToken: token },
        { signal },
      );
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
      const page = await this.#client.send(command, options);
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
    attempt: (options: { abortSignal?: AbortSignal }) => Promise<Result>,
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
