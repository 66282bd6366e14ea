// Sets up a live move in either direction.

import type { KeyspaceSettings } from '../../../../lib/api/keyspace/keyspace-service.ts';
import { requestLimitsOf } from '../../../../lib/api/keyspace/request-limits.ts';
import type { CarriedUsers } from '../carried-users.ts';
import { warnIfEtcdAllowsLess } from '../compare-limits.ts';
import type { CopyResult } from '../copy.ts';
import { beginLoad, type Copy } from '../copy-from-etcd.ts';
import type { EtcdClient } from '../etcd-client.ts';
import { etcdSource } from '../etcd-source.ts';
import { MOVE_REVISIONS } from '../target-revision.ts';
import { TargetUsers } from '../target-users.ts';
import { EtcdMoveTarget } from './etcd-move-target.ts';
import { KeyspaceTarget } from './keyspace-target.ts';
import { type Move, type MoveOptions, runMove } from './run-move.ts';

/** `connect` reaches the source, which is the etcd or the keyspace. */
export type LiveCopy = Copy<EtcdClient> & MoveOptions & Pick<Move, 'connect'>;

export async function moveFromEtcd(
  copy: LiveCopy,
  settings: Partial<KeyspaceSettings>,
): Promise<CopyResult> {
  const load = await beginLoad({ ...copy, etcd: etcdSource(copy.etcd) }, settings);
  return await move({
    ...copy,
    start: load.summary,
    users: load.users,
    target: new KeyspaceTarget(load),
  });
}

export async function moveToEtcd(copy: LiveCopy): Promise<CopyResult> {
  const { name, keyspaces } = copy;
  const status = await keyspaces.service.status(name, keyspaces.limit());
  const users = await TargetUsers.open(copy);
  await warnIfEtcdAllowsLess(copy, requestLimitsOf(status));
  using source = await copy.connect();
  const start = await source.summary();
  // A wrong address must fail now, because the move would retry it forever.
  await copy.etcd.revision();
  using target = new EtcdMoveTarget({
    ...copy,
    users,
    origin: `keyspace ${name} (${start.origin})`,
    expectedRevisions: status.readOnly ? status.leases : MOVE_REVISIONS,
  });
  copy.onProgress({ done: 0 });
  return await move({ ...copy, start, users, target });
}

async function move(
  job: LiveCopy & Move & { readonly users: Pick<CarriedUsers, 'result'> },
): Promise<CopyResult> {
  const { name, keyspaces } = job;
  const result = await runMove(job);
  const { liveBytes } = await keyspaces.service.status(name, keyspaces.limit());
  return { ...result, sizeBytes: liveBytes, ...job.users.result };
}
