// Runs SeaweedFS as a real S3 server, with credentials and one bucket.
//
// A master delays writes during its first 15 seconds. It therefore has its own process, which
// survives when `kill` ends the S3 gateway, the filer and the volume server.

import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  CreateBucketCommand,
  PutObjectLockConfigurationCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import type { S3Credentials, S3Settings } from '../../../src/lib/backup/stores/s3-settings.ts';
import {
  ISOLATED_AWS_ENVIRONMENT,
  isolateAwsSdk,
} from '../../../src/lib/backup/testing/aws-isolation.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { findFreePorts, giveBackPorts } from '../../harness/free-ports.ts';
import { findProgram } from '../../harness/programs.ts';
import { type Started, startCommand } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';

const WEED = findProgram('weed');

/** The `skip` option of a test that needs SeaweedFS. */
export const SKIP_WITHOUT_SEAWEED = WEED.skip;

export const BUCKET = 'backups';
export const WRITER: S3Credentials = { accessKeyId: 'writer', secretAccessKey: 'writer-secret' };
export const READER: S3Credentials = { accessKeyId: 'reader', secretAccessKey: 'reader-secret' };

const REGION = 'us-east-1';
const LOOPBACK = '127.0.0.1';
/** Each listens on two ports: HTTP and gRPC. */
const SERVICES = ['s3', 'master', 'volume', 'filer'] as const;
type Service = (typeof SERVICES)[number];
const HTTPS_OFFSET = 2 * SERVICES.length;

export interface SeaweedOptions {
  /** The address of this machine on which S3 listens. The other services stay on loopback. */
  readonly host?: string;
  /** Also serves HTTPS, at `httpsEndpoint`. */
  readonly tls?: { readonly certFile: string; readonly keyFile: string };
}

export class Seaweed {
  readonly endpoint: string;
  readonly httpsEndpoint: string;
  readonly #options: SeaweedOptions;
  readonly #directory: string;
  readonly #port: number;
  #master: Started | undefined;
  #server: Started | undefined;

  private constructor(options: SeaweedOptions, place: { directory: string; port: number }) {
    this.endpoint = `http://${options.host ?? LOOPBACK}:${place.port}`;
    this.httpsEndpoint = `https://${options.host ?? LOOPBACK}:${place.port + HTTPS_OFFSET}`;
    this.#options = options;
    this.#directory = place.directory;
    this.#port = place.port;
  }

  /** Resolves when `BUCKET` exists. */
  static async start(options: SeaweedOptions = {}): Promise<Seaweed> {
    const [directory, port] = await Promise.all([makeDirectory(), findFreePorts(HTTPS_OFFSET + 1)]);
    const identities = [
      identityOf(WRITER, ['Admin', 'Read', 'List', 'Write']),
      identityOf(READER, ['Read', 'List']),
    ];
    for (const name of ['data', 'master']) await mkdir(join(directory, name));
    await writeFile(join(directory, 's3.json'), JSON.stringify({ identities }));
    const seaweed = new Seaweed(options, { directory, port });
    try {
      seaweed.#master = startWeed(seaweed.#masterArguments());
      seaweed.restart();
      await seaweed.#createBucket();
      return seaweed;
    } catch (error) {
      await seaweed.close();
      throw error;
    }
  }

  /** The variables that point `mkv` at this server, and keep the SDK away from AWS. */
  get environment(): Record<string, string> {
    return {
      AWS_ENDPOINT_URL: this.endpoint,
      AWS_ENDPOINT_URL_S3: '',
      AWS_REGION: REGION,
      AWS_ACCESS_KEY_ID: WRITER.accessKeyId,
      AWS_SECRET_ACCESS_KEY: WRITER.secretAccessKey,
      ...ISOLATED_AWS_ENVIRONMENT,
    };
  }

  settings(prefix: string): S3Settings {
    return { bucket: BUCKET, prefix, endpoint: this.endpoint, region: REGION, credentials: WRITER };
  }

  /** Starts the server on its old ports and data, and does not wait for it. */
  restart(): void {
    this.#server = startWeed(this.#serverArguments());
  }

  async kill(): Promise<void> {
    await killWeed(this.#server);
  }

  async close(): Promise<void> {
    await Promise.all([this.#server, this.#master].map(killWeed));
    // No option moves these sockets, and a killed server leaves them behind.
    for (const service of SERVICES) {
      await rm(`/tmp/seaweedfs-${service}-grpc-${this.#portsOf(service).grpc}.sock`, {
        force: true,
      });
    }
    await Promise.all([removeDirectory(this.#directory), giveBackPorts(this.#port)]);
  }

  /** The bucket retains every version of an object for a day. */
  async createLockedBucket(name: string): Promise<void> {
    const client = this.#newClient();
    const Rule = { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } } as const;
    const ObjectLockConfiguration = { ObjectLockEnabled: 'Enabled', Rule } as const;
    try {
      await client.send(
        new CreateBucketCommand({ Bucket: name, ObjectLockEnabledForBucket: true }),
      );
      await client.send(
        new PutObjectLockConfigurationCommand({ Bucket: name, ObjectLockConfiguration }),
      );
    } finally {
      client.destroy();
    }
  }

  #newClient(): S3Client {
    isolateAwsSdk();
    return new S3Client({
      endpoint: this.endpoint,
      region: REGION,
      credentials: { ...WRITER },
      forcePathStyle: true,
      maxAttempts: 1,
    });
  }

  async #createBucket(): Promise<void> {
    const client = this.#newClient();
    try {
      await until({ what: 'SeaweedFS creates the bucket', withinMs: 90_000 }, () =>
        client.send(new CreateBucketCommand({ Bucket: BUCKET })).then(
          () => '',
          (error: unknown) => `${error}\n${this.#server?.output().slice(-2_000)}`,
        ),
      );
    } finally {
      client.destroy();
    }
  }

  #portsOf(service: Service): { readonly http: number; readonly grpc: number } {
    const http = this.#port + 2 * SERVICES.indexOf(service);
    return { http, grpc: http + 1 };
  }

  #masterArguments(): string[] {
    const { http, grpc } = this.#portsOf('master');
    return [
      'master',
      `-mdir=${join(this.#directory, 'master')}`,
      '-telemetry=false',
      `-ip=${LOOPBACK}`,
      `-ip.bind=${LOOPBACK}`,
      `-port=${http}`,
      `-port.grpc=${grpc}`,
      // The default election takes many seconds, although there is only one master.
      '-raftHashicorp',
      '-electionTimeout=300ms',
      '-heartbeatInterval=100ms',
    ];
  }

  #serverArguments(): string[] {
    const { host = LOOPBACK, tls } = this.#options;
    const directory = this.#directory;
    const master = this.#portsOf('master');
    return [
      'server',
      '-s3',
      `-dir=${join(directory, 'data')}`,
      '-master=false',
      `-master.peers=${LOOPBACK}:${master.http}.${master.grpc}`,
      `-ip=${LOOPBACK}`,
      `-ip.bind=${LOOPBACK}`,
      `-s3.ip.bind=${host}`,
      ...SERVICES.flatMap((service) => [
        `-${service}.port=${this.#portsOf(service).http}`,
        `-${service}.port.grpc=${this.#portsOf(service).grpc}`,
      ]),
      '-s3.port.iceberg=0',
      `-s3.config=${join(directory, 's3.json')}`,
      `-s3.localSocket=${join(directory, 's3.sock')}`,
      `-filer.localSocket=${join(directory, 'filer.sock')}`,
      // The disk usage of the test machine must not affect the tests.
      '-volume.max=100',
      '-volume.minFreeSpace=0',
      ...(tls === undefined
        ? []
        : [
            `-s3.port.https=${this.#port + HTTPS_OFFSET}`,
            `-s3.cert.file=${tls.certFile}`,
            `-s3.key.file=${tls.keyFile}`,
          ]),
    ];
  }
}

function startWeed(args: readonly string[]): Started {
  const program = must(WEED.path, 'SeaweedFS is installed');
  return startCommand([program, '-logtostderr', ...args]);
}

async function killWeed(started: Started | undefined): Promise<void> {
  started?.signal('SIGKILL');
  await started?.ended;
}

function identityOf({ accessKeyId, secretAccessKey }: S3Credentials, actions: string[]): object {
  const credentials = [{ accessKey: accessKeyId, secretKey: secretAccessKey }];
  return { name: accessKeyId, credentials, actions };
}
