// etcd's Maintenance service for a keyspace. Each store counts as an etcd member.

import { NO_ID } from '../../../../lib/kernel/ids.ts';
import {
  type AlarmRequest,
  AlarmRequest_AlarmAction,
  type AlarmResponseInit,
  AlarmType,
  type ResponseHeader,
  type StatusResponseInit,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { readAsRoot } from '../auth/auth-calls.ts';
import type { KeyspaceRouter } from '../client/keyspace-router.ts';
import type { LeaderMonitor } from '../client/leader-monitor.ts';
import type { UnaryEtcdCall } from '../etcd-call.ts';
import { CODE, EtcdError, etcdError } from '../etcd-error.ts';

export interface ClusterCallsOptions {
  readonly router: KeyspaceRouter;
  readonly leaders: LeaderMonitor;
}

/** The release of etcd whose behavior a keyspace has. Kubernetes checks it for features. */
export const ETCD_VERSION = { server: '3.7.4', cluster: '3.7.0' } as const;

const REMEDIES: Readonly<Record<string, string>> = {
  Member: 'MatrixKV replaces replicas by itself; see `mkv stores --help`',
  MoveLeader: 'Prophet places the leaders; see `mkv shards`',
  Hash: 'the nodes compare their replicas by themselves; see `mkv status`',
  Downgrade: 'see the cluster version in `mkv status`',
  Alarm: 'limit writes with `mkv keyspace set --quota`',
};

/** The error for a method of etcd that a keyspace does not have, such as `MemberAdd`. */
export function notImplemented(method: string): EtcdError {
  const remedy = Object.entries(REMEDIES).find(([prefix]) => method.startsWith(prefix))?.[1];
  const text = `MatrixKV does not implement ${method}: ${remedy ?? 'see `mkv --help`'}`;
  return new EtcdError(CODE.unimplemented, text);
}

export class ClusterCalls {
  readonly #options: ClusterCallsOptions;

  constructor(options: ClusterCallsOptions) {
    this.#options = options;
  }

  /** As in etcd, `Status` responds without a quorum. */
  async status(call: UnaryEtcdCall): Promise<StatusResponseInit> {
    const { router, leaders } = this.#options;
    const { header, value, authTag } = await leaders.view(call.keyspace);
    if (call.identity) await router.auth.confirm(call.keyspace, call.identity, authTag);
    const errors = value.leaderStoreId === NO_ID ? [etcdError('noLeader').message] : [];
    if (value.isFull)
      errors.push(`memberID:${value.leaderStoreId || header.memberId} alarm:NOSPACE`);
    return {
      header,
      errors,
      version: ETCD_VERSION.server,
      storageVersion: ETCD_VERSION.cluster,
      // `etcdctl` divides by the size, which is never 0 in etcd.
      dbSize: Math.max(1, value.sizeBytes),
      dbSizeInUse: Math.max(1, value.sizeBytes),
      dbSizeQuota: value.state?.quotaBytes,
      leader: BigInt(value.leaderStoreId),
      raftIndex: value.appliedIndex,
      raftAppliedIndex: value.appliedIndex,
      raftTerm: header.raftTerm,
      downgradeInfo: {},
    };
  }

  /** The alarm ends by itself once the keyspace has space, so there is nothing to deactivate. */
  async alarm({ action, alarm }: AlarmRequest, call: UnaryEtcdCall): Promise<AlarmResponseInit> {
    if (action === AlarmRequest_AlarmAction.ACTIVATE) throw notImplemented('Alarm ACTIVATE');
    const { router } = this.#options;
    if (action !== AlarmRequest_AlarmAction.GET)
      return { header: (await readAsRoot(router, call)).header, alarms: [] };
    const { header, value } = await router.status(call);
    const isWanted = alarm !== AlarmType.CORRUPT;
    const noSpace = { memberID: BigInt(value.leaderStoreId), alarm: AlarmType.NOSPACE };
    return { header, alarms: isWanted && value.isFull ? [noSpace] : [] };
  }

  /** Only checks the caller's permission, because a keyspace has nothing to defragment. */
  async defragment(call: UnaryEtcdCall): Promise<{ readonly header: ResponseHeader }> {
    return { header: (await readAsRoot(this.#options.router, call)).header };
  }
}
