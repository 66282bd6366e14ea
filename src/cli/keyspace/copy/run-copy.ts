// Opens the etcd or the file that `mkv keyspace copy` names, and copies from or to it.

import { existsSync } from 'node:fs';
import type { KeyspaceSettings } from '../../../lib/api/keyspace/keyspace-service.ts';
import { hasCode } from '../../../lib/kernel/errors.ts';
import { usageError } from '../../exit-codes.ts';
import type { Target } from '../../http/endpoints.ts';
import type { CopyResult } from './copy.ts';
import { type Copy, copyFromEtcd } from './copy-from-etcd.ts';
import { copyToEtcd } from './copy-to-etcd.ts';
import { EtcdClient } from './etcd-client.ts';
import { etcdSource } from './etcd-source.ts';
import { type EtcdOptions, etcdTargetOf, keyspaceTargetOf } from './etcd-target.ts';
import { moveFromEtcd, moveToEtcd } from './move/moves.ts';
import type { MoveOptions } from './move/run-move.ts';
import { EtcdSnapshotFile } from './snapshot-file.ts';

export interface CopyRequest extends Omit<Copy, 'etcd'> {
  /** The value of `--from` or `--to`. */
  readonly location: string;
  readonly options: EtcdOptions & { readonly timeout: number; readonly skipHashCheck?: boolean };
  /** Set only with `--follow`. */
  readonly move: MoveOptions | undefined;
  readonly cluster: Target;
}

export async function copyFrom(
  request: CopyRequest,
  settings: Partial<KeyspaceSettings>,
): Promise<CopyResult> {
  const { location, move } = request;
  const isFile = existsSync(location);
  // The message does not quote the text, because it may be an address with a password.
  if (!isFile && !/:\/\/|^[^/]*:\d+\/?$/.test(location)) {
    const text =
      '--from needs a file that exists, or one address with a port, such as http://127.0.0.1:2379';
    throw usageError(text);
  }
  if (isFile) {
    if (move !== undefined || request.options.fromKeyspace !== undefined)
      throw usageError('--follow and --from-keyspace need an address, and not a file');
    using file = new EtcdSnapshotFile(location, request.options);
    return await copyFromEtcd({ ...request, etcd: file }, settings);
  }
  using etcd = await connect(request);
  if (move === undefined)
    return await copyFromEtcd({ ...request, etcd: etcdSource(etcd) }, settings);
  return await moveFromEtcd(
    { ...request, ...move, etcd, connect: () => connect(request) },
    settings,
  );
}

export async function copyTo(request: CopyRequest): Promise<CopyResult> {
  const { move } = request;
  using etcd = await connect(request);
  if (move === undefined) return await copyToEtcd({ ...request, etcd });
  return await moveToEtcd({ ...request, ...move, etcd, connect: () => connectToKeyspace(request) });
}

/** Connects to the first endpoint that serves the keyspace. */
export async function connectToKeyspace({
  name,
  cluster,
  options,
}: Pick<CopyRequest, 'name' | 'cluster' | 'options'>): Promise<EtcdClient> {
  let failure: unknown;
  for (const endpoint of cluster.endpoints) {
    const target = await keyspaceTargetOf(name, { ...cluster, endpoint });
    const client = new EtcdClient(target, options.timeout);
    try {
      await client.revision();
      return client;
    } catch (error) {
      client[Symbol.dispose]();
      if (!hasCode(error, 'UNAVAILABLE') && !hasCode(error, 'TIMEOUT')) throw error;
      failure = error;
    }
  }
  throw failure;
}

async function connect({ location, options }: CopyRequest): Promise<EtcdClient> {
  return new EtcdClient(await etcdTargetOf(location, options), options.timeout);
}
