// The methods of the etcd API, with their paths in the JSON gateway.

import { must } from '../../../../lib/kernel/assert.ts';
import type { Series } from '../../../../lib/kernel/observer.ts';
import { Election } from '../../../../lib/wire/gen/etcd/election_pb.ts';
import { Lock } from '../../../../lib/wire/gen/etcd/lock_pb.ts';
import {
  Auth,
  Cluster,
  KV,
  Lease,
  Maintenance,
  Watch,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { MessageCodec } from '../../../../lib/wire/protobuf/message-codec.ts';
import type { Method, Service } from '../../../../lib/wire/protobuf/service.ts';
import { AuthCalls, type AuthCallsOptions } from '../auth/auth-calls.ts';
import { selectingLogin } from '../auth/selecting-login.ts';
import type { EtcdCall, EtcdMethod, ResponseSink, UnaryEtcdCall } from '../etcd-call.ts';
import type { Change } from '../state/auth/change-auth.ts';
import { WatchStream } from '../watch/watch-stream.ts';
import { ClusterCalls, type ClusterCallsOptions } from './cluster-calls.ts';
import { KvCalls, type KvCallsOptions } from './kv-calls.ts';
import { LeaseCalls, type LeaseCallsOptions } from './lease-calls.ts';
import { type MemberListOptions, memberList } from './member-list.ts';
import { QueueCalls, type QueueCallsOptions } from './queue-calls.ts';
import { EtcdSnapshotCalls } from './snapshot-calls.ts';

export interface MethodsOptions
  extends AuthCallsOptions,
    ClusterCallsOptions,
    KvCallsOptions,
    LeaseCallsOptions,
    MemberListOptions,
    Pick<QueueCallsOptions, 'feeds' | 'thread'> {
  readonly sentEvents: Series;
}

export const ETCD_SERVICES: readonly Service[] = [
  KV,
  Watch,
  Lease,
  Cluster,
  Maintenance,
  Auth,
  Lock,
  Election,
];

/** The methods of etcd that a keyspace does not have, by service, with their paths below `/v3`. */
export const MISSING_METHODS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  [Cluster.typeName]: {
    MemberAdd: 'cluster/member/add',
    MemberPromote: 'cluster/member/promote',
    MemberRemove: 'cluster/member/remove',
    MemberUpdate: 'cluster/member/update',
  },
  [Maintenance.typeName]: {
    Downgrade: 'maintenance/downgrade',
    Hash: 'maintenance/hash',
    HashKV: 'maintenance/hashkv',
    MoveLeader: 'maintenance/transfer-leadership',
  },
};

type Paths = readonly string[];
type Typed<Request> = Method & { readonly request: MessageCodec<never, Request> };
type Unary<Request> = (request: Request, call: UnaryEtcdCall) => Promise<object>;
type Stream<Input> = (input: Input, sink: ResponseSink<object>, call: EtcdCall) => Promise<void>;

export function etcdMethods(options: MethodsOptions): readonly EtcdMethod[] {
  const kv = new KvCalls(options);
  const leases = new LeaseCalls(options);
  const queues = new QueueCalls({ ...options, kv, leases });
  const cluster = new ClusterCalls(options);
  const snapshots = new EtcdSnapshotCalls(options);
  const { leaseGrant, leaseRevoke, leaseKeepAlive, leaseTimeToLive, leaseLeases } = Lease.methods;
  const { campaign, proclaim, leader, observe, resign } = Election.methods;
  const { alarm, status, defragment, snapshot } = Maintenance.methods;
  const auth = new AuthCalls(options);
  const methods = [
    read(KV.methods.range, ['kv/range'], kv.range.bind(kv)),
    serverStream(KV.methods.rangeStream, [], kv.rangeStream.bind(kv)),
    write(KV.methods.put, ['kv/put'], kv.put.bind(kv)),
    write(KV.methods.deleteRange, ['kv/deleterange'], kv.deleteRange.bind(kv)),
    write(KV.methods.txn, ['kv/txn'], kv.txn.bind(kv)),
    write(KV.methods.compact, ['kv/compaction'], kv.compact.bind(kv)),

    stream(Watch.methods.watch, ['watch'], (requests, sink, call) =>
      new WatchStream({ ...options, call, sink }).run(requests),
    ),

    write(leaseGrant, ['lease/grant'], leases.grant.bind(leases)),
    write(leaseRevoke, leasePaths('revoke'), leases.revoke.bind(leases)),
    stream(leaseKeepAlive, ['lease/keepalive'], leases.keepAlive.bind(leases)),
    read(leaseTimeToLive, leasePaths('timetolive'), leases.timeToLive.bind(leases)),
    read(leaseLeases, leasePaths('leases'), (_, call) => leases.list(call)),

    waiting(Lock.methods.lock, ['lock/lock'], queues.lock.bind(queues)),
    write(Lock.methods.unlock, ['lock/unlock'], queues.unlock.bind(queues)),
    waiting(campaign, ['election/campaign'], queues.campaign.bind(queues)),
    write(proclaim, ['election/proclaim'], queues.proclaim.bind(queues)),
    read(leader, ['election/leader'], queues.leader.bind(queues)),
    serverStream(observe, ['election/observe'], queues.observe.bind(queues)),
    write(resign, ['election/resign'], queues.resign.bind(queues)),

    read(Cluster.methods.memberList, ['cluster/member/list'], (request, call) =>
      memberList(request, call, options),
    ),
    read(alarm, ['maintenance/alarm'], cluster.alarm.bind(cluster)),
    read(status, ['maintenance/status'], (_, call) => cluster.status(call)),
    read(defragment, ['maintenance/defragment'], (_, call) => cluster.defragment(call)),
    serverStream(snapshot, ['maintenance/snapshot'], (_, sink, call) =>
      snapshots.snapshot(sink, call),
    ),

    ...authMethods(auth),
  ];
  const lookUpRequestBytes = async (keyspace: string): Promise<number> =>
    (await options.leaders.limitsOf(keyspace)).maxRequestBytes;
  return [
    ...methods.map((one) => ({ ...one, lookUpRequestBytes })),
    {
      ...read(Auth.methods.authenticate, ['auth/authenticate'], selectingLogin(auth)),
      isPublic: true,
    },
  ];
}

function authMethods(auth: AuthCalls): readonly EtcdMethod[] {
  const { methods } = Auth;
  const change = <Request>(
    method: Typed<Request>,
    path: string,
    changeOf: (request: Request) => Change,
  ): EtcdMethod =>
    write(method, [`auth/${path}`], (request, call) => auth.change(changeOf(request), call));
  return [
    read(methods.authStatus, ['auth/status'], (_, call) => auth.status(call)),
    change(methods.authEnable, 'enable', () => ({ case: 'enable', value: true })),
    change(methods.authDisable, 'disable', () => ({ case: 'disable', value: true })),

    read(methods.userList, ['auth/user/list'], (_, call) => auth.users(call)),
    read(methods.userGet, ['auth/user/get'], ({ name }, call) => auth.user(name, call)),
    write(methods.userAdd, ['auth/user/add'], auth.addUser.bind(auth)),
    write(methods.userChangePassword, ['auth/user/changepw'], auth.setPassword.bind(auth)),
    change(methods.userDelete, 'user/delete', ({ name }) => ({ case: 'deleteUser', value: name })),
    change(methods.userGrantRole, 'user/grant', (value) => ({ case: 'grantRole', value })),
    change(methods.userRevokeRole, 'user/revoke', (value) => ({ case: 'revokeRole', value })),

    read(methods.roleList, ['auth/role/list'], (_, call) => auth.roles(call)),
    read(methods.roleGet, ['auth/role/get'], ({ role }, call) => auth.role(role, call)),
    change(methods.roleAdd, 'role/add', ({ name }) => ({ case: 'addRole', value: name })),
    change(methods.roleDelete, 'role/delete', ({ role }) => ({ case: 'deleteRole', value: role })),
    change(methods.roleGrantPermission, 'role/grant', (value) => ({
      case: 'grantPermission',
      value,
    })),
    change(methods.roleRevokePermission, 'role/revoke', (value) => ({
      case: 'revokePermission',
      value,
    })),
  ];
}

function read<Request>(method: Typed<Request>, paths: Paths, run: Unary<Request>): EtcdMethod {
  return { ...describe(method, paths), kind: 'read', run };
}

function write<Request>(method: Typed<Request>, paths: Paths, run: Unary<Request>): EtcdMethod {
  return { ...describe(method, paths), kind: 'write', run };
}

function stream<Request>(
  method: Typed<Request>,
  paths: Paths,
  run: Stream<AsyncIterable<Request>>,
): EtcdMethod {
  return { ...describe(method, paths), kind: 'stream', run };
}

function serverStream<Request>(
  method: Typed<Request>,
  paths: Paths,
  run: Stream<Request>,
): EtcdMethod {
  return stream(method, paths, async (requests, sink, call) => {
    for await (const request of requests) {
      // The client may have opened the call long before it sent the request.
      call.authorize();
      return await run(request, sink, call);
    }
  });
}

/** Runs a unary method as a stream, because it may wait indefinitely for other clients. */
function waiting<Request>(
  method: Typed<Request>,
  paths: Paths,
  run: (request: Request, call: EtcdCall) => Promise<object>,
): EtcdMethod {
  return serverStream(method, paths, async (request, sink, call) =>
    sink.send(await run(request, call)),
  );
}

function describe(method: Method, paths: Paths): Pick<EtcdMethod, 'service' | 'method' | 'paths'> {
  const service = ETCD_SERVICES.find(({ methods }) => Object.values(methods).includes(method));
  const { typeName } = must(service, `Method ${method.name} must belong to a service of etcd`);
  return { service: typeName, method, paths: paths.map((path) => `/v3/${path}`) };
}

/** APISIX uses the older paths below `kv`. */
function leasePaths(name: string): Paths {
  return [`lease/${name}`, `kv/lease/${name}`];
}
