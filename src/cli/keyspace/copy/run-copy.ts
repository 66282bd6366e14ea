// Opens the etcd or the file that `mkv keyspace copy` names, and copies from or to it.

import { existsSync } from 'node:fs';
import type { KeyspaceSettings } from '../../../lib/api/keyspace/keyspace-service.ts';
import { CliError } from '../../exit-codes.ts';
import type { CopyResult } from './copy.ts';
import { type Copy, copyFromEtcd } from './copy-from-etcd.ts';
import { copyToEtcd } from './copy-to-etcd.ts';
import { EtcdClient } from './etcd-client.ts';
import { etcdSource } from './etcd-source.ts';
import { type EtcdOptions, etcdTargetOf } from './etcd-target.ts';
import { SnapshotFile } from './snapshot-file.ts';

export interface CopyRequest extends Omit<Copy, 'etcd'> {
  /** The value of `--from` or `--to`. */
  readonly location: string;
  readonly options: EtcdOptions & { readonly timeout: number };
}

export async function copyFrom(
  request: CopyRequest,
  settings: Partial<KeyspaceSettings>,
): Promise<CopyResult> {
  const { location } = request;
  const isFile = existsSync(location);
  // The message does not quote the text, because it may be an address with a password.
  if (!isFile && !/:\/\/|^[^/]*:\d+\/?$/.test(location)) {
    const text =
      '--from needs a file that exists, or one address with a port, such as http://127.0.0.1:2379';
    throw new CliError('usage', text);
  }
  if (isFile) {
    using file = new SnapshotFile(location);
    return await copyFromEtcd({ ...request, etcd: file }, settings);
  }
  using etcd = await connect(request);
  return await copyFromEtcd({ ...request, etcd: etcdSource(etcd) }, settings);
}

export async function copyTo(request: CopyRequest): Promise<CopyResult> {
  using etcd = await connect(request);
  return await copyToEtcd({ ...request, etcd });
}

async function connect({ location, options }: CopyRequest): Promise<EtcdClient> {
  return new EtcdClient(await etcdTargetOf(location, options), options.timeout);
}
