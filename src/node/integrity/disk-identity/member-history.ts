// The probe that a Prophet member responds to in any state. The response shows that the member is
// up, and whether it has seen an election. The caller may include the identity of its own disk, and
// then learns whether the member has recorded a different one.

import type { Clock } from '../../../lib/kernel/clock.ts';
import type { Start } from '../../../lib/kernel/cluster/incarnation.ts';
import { hasCode } from '../../../lib/kernel/errors.ts';
import { NO_ID, PROPHET_SHARD } from '../../../lib/kernel/ids.ts';
import type { ProbeReplicaResponse } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type { Transport } from '../../core/transport/transport.ts';
import { readShard } from '../../prophet/client/prophet-codec.ts';
import type { VersionReport } from '../../prophet/members/local-member.ts';

/** Whether a member knows of an election. `unknown` if it does not respond. */
export type History = 'none' | 'some' | 'unknown';

/**
 * A member's verdict on the caller's disk: it is recorded, another disk is recorded under that
 * name, or a newer incarnation of this disk is recorded.
 */
export type DiskVerdict = 'remembered' | 'other-disk' | 'left-behind';

export interface ProbeContext {
  readonly clock: Clock;
  readonly transport: Pick<Transport, 'call'>;
}

export interface MemberIdentity {
  /** Empty for a node that is not a member. Only its store is checked then, by the handshake. */
  readonly name: string;
  /** Identifies the data directory. */
  readonly nonce: Uint8Array;
  readonly start: Start;
}

const PROBE_TIMEOUT_MS = 1000;

/** Never rejects. */
export async function askHistory(context: ProbeContext, address: string): Promise<History> {
  const response = await probe(context, { address });
  if (response === undefined) return 'unknown';
  return response.hasHistory ? 'some' : 'none';
}

/** Never rejects. */
export async function introduce(
  context: ProbeContext,
  { address, member }: { readonly address: string; readonly member: MemberIdentity },
): Promise<DiskVerdict | 'unknown'> {
  const response = await probe(context, { address, member });
  if (response === undefined) return 'unknown';
  if (response.isLeftBehind) return 'left-behind';
  return response.hasOtherDisk ? 'other-disk' : 'remembered';
}

/** Undefined when the member does not respond. Never rejects. */
export async function askVersions(
  context: ProbeContext,
  address: string,
): Promise<VersionReport | undefined> {
  const response = await probe(context, { address });
  if (response === undefined) return undefined;
  const { supportedVersion = 0, clusterVersion = 0, clusterOptions = {} } = response;
  return { supportedVersion, clusterVersion, clusterOptions };
}

/** The Raft configuration that removed the member at this address, if it has applied one. */
export async function askRemoval(
  context: ProbeContext,
  address: string,
): Promise<ShardMeta | undefined> {
  const shard = (await probe(context, { address }))?.shard;
  return shard && readShard(shard);
}

type ProbeResponse = Partial<ProbeReplicaResponse>;

/** Returns undefined if the member is down or too busy to respond. Callers treat both alike. */
async function probe(
  { clock, transport }: ProbeContext,
  { address, member }: { readonly address: string; readonly member?: MemberIdentity },
): Promise<ProbeResponse | undefined> {
  const deadline = clock.now() + PROBE_TIMEOUT_MS;
  const identity = member && {
    memberName: member.name,
    memberNonce: member.nonce,
    incarnation: member.start.incarnation,
    earlierIncarnations: member.start.earlier,
  };
  try {
    const value = { shardId: PROPHET_SHARD, replicaId: NO_ID, ...identity };
    const request = { request: { case: 'probeReplica', value } } as const;
    const { response } = await transport.call(address, request, { toStoreId: NO_ID, deadline });
    return response.case === 'probeReplica' ? response.value : undefined;
  } catch (error) {
    const isLeftBehind = hasCode(error, 'LEFT_BEHIND');
    return isLeftBehind ? { hasHistory: true, hasOtherDisk: false, isLeftBehind } : undefined;
  }
}
