// etcd's `MemberList`. Vault, Patroni and the Go client's `Sync` replace their endpoints with its
// URLs, so it lists each store that can serve the caller's keyspace, at an address that selects it.

import { DEFAULT_KEYSPACE } from '../../../../lib/api/keyspace/keyspace-name.ts';
import { formatHostPort, type HostPort, parseHostPort } from '../../../../lib/kernel/quantity.ts';
import type {
  Member,
  MemberListRequest,
  MemberListResponseInit,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { EtcdPort } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { AddressBook } from '../../../prophet/client/address-book.ts';
import type { EtcdPorts } from '../client/etcd-ports.ts';
import type { KeyspaceRouter } from '../client/keyspace-router.ts';
import type { LeaderMonitor } from '../client/leader-monitor.ts';
import type { EtcdCall } from '../etcd-call.ts';
import { keyspaceOfHost, selectsKeyspace } from '../select-keyspace.ts';

export interface MemberListOptions {
  readonly addressBook: AddressBook;
  readonly nodeName: string;
  readonly leaders: LeaderMonitor;
  readonly ports: EtcdPorts;
  readonly router: KeyspaceRouter;
}

const WILDCARD = /^(?:0\.0\.0\.0|::)$/;
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|::1)$/i;

/** Responds without a quorum, from the node's address book. */
export async function memberList(
  { linearizable }: MemberListRequest,
  call: EtcdCall,
  options: MemberListOptions,
): Promise<MemberListResponseInit> {
  const { addressBook, nodeName, leaders, ports } = options;
  const { keyspace, origin } = call;
  const [scheme, authority = ''] = origin.split('://');
  const dialed = parseHostPort(authority);
  // A firewall may open only the kind of port that the client uses.
  const prefersEtcdPort = ports.own.some(({ port }) => port === dialed?.port);
  const needsPorts = prefersEtcdPort || keyspace !== (call.keyspaceHeader ?? DEFAULT_KEYSPACE);
  // The local replica may not have applied the last change of the users yet.
  const local = linearizable ? undefined : leaders.localView(keyspace);
  const view = local ?? leaders.view(keyspace);
  const [{ header, authTag }] = await Promise.all([view, needsPorts && ports.refresh()]);
  if (call.identity) await options.router.auth.confirm(keyspace, call.identity, authTag);
  const members = addressBook.stores.flatMap(({ id, name, address, httpAddress }): Member[] => {
    const client = parseHostPort(httpAddress);
    if (address === '' || client === undefined) return [];
    const isOwn = name === nodeName;
    // On another machine, a loopback address may well be the port of another keyspace.
    const isLocal = isLoopback(dialed) && (isOwn || isLoopback(parseHostPort(address)));
    const etcdPorts = (isOwn ? ports.own : ports.of(id))
      .map((one) => (WILDCARD.test(one.host) ? { ...one, host: client.host } : one))
      .filter((one) => isLocal || !isLoopback(one));
    const clientPort = { ...client, keyspace: '' };
    const all = prefersEtcdPort ? [...etcdPorts, clientPort] : [clientPort, ...etcdPorts];
    const chosen = all.find((one) => serves(one, call));
    if (chosen === undefined) return [];
    const clientURLs = [`${scheme}://${formatHostPort(chosen)}`];
    return [{ ID: BigInt(id), name, peerURLs: [`${scheme}://${address}`], clientURLs }];
  });
  const own = members.find(({ name }) => name === nodeName);
  if (own === undefined && (keyspace !== DEFAULT_KEYSPACE || members.length === 0))
    members.push({ ID: header.memberId, name: nodeName, peerURLs: [origin], clientURLs: [origin] });
  // Behind a Service or a forwarded port, the dialed address may be the only one that works.
  const isListed = members.some(({ clientURLs }) => clientURLs.includes(origin));
  if (isListed || keyspace === DEFAULT_KEYSPACE) return { header, members };
  const withOrigin = (one: Member): Member => ({ ...one, clientURLs: [origin, ...one.clientURLs] });
  return { header, members: members.map((one) => (one === own ? withOrigin(one) : one)) };
}

function serves({ host, keyspace: bound }: EtcdPort, call: EtcdCall): boolean {
  const { keyspace, keyspaceHeader: header } = call;
  return selectsKeyspace(keyspace, {
    port: bound || undefined,
    header,
    host: keyspaceOfHost(host),
  });
}

function isLoopback(address: HostPort | undefined): boolean {
  return address !== undefined && LOOPBACK.test(address.host);
}
