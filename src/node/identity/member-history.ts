// The probe that a Prophet member responds to in any state. The response shows that the member is
// up, and whether it has seen an election. The caller may include the identity of its own disk, and
// then learns whether the member has recorded a different one.

import type { Clock } from '../../kernel/clock.ts';
import { reportedVersion } from '../../kernel/cluster-version.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { NO_ID, PROPHET_SHARD } from '../../kernel/ids.ts';
import type { Start } from '../../kernel/incarnation.ts';
import type { ProbeReplicaResponse } from '../../wire/gen/matrixkv/v1/peer_pb.ts';
import { readShard } from '../cluster/prophet-codec.ts';
import type { VersionReport } from '../prophet/members/local-member.ts';
import type { ShardMeta } from '../shard/model/shard-meta.ts';
import type { Transport } from '../transport/transport.ts';

/** Whether a member has seen an election. `unknown` if it does not respond. */
export type History = 'none' | 'some' | 'unknown';

/**
 * A member's verdict on the caller's disk: it is recorded, another disk is recorded under that
 * name, or a newer incarnation of this disk is recorded.
 */
export type Acquaintance = 'remembered' | 'other-disk' | 'left-behind';

export interface HistoryQuestion {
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

const ASK_TIMEOUT_MS = 1000;

/** Never rejects. */
export async function askHistory(question: HistoryQuestion, address: string): Promise<History> {
  const answer = await ask(question, { address });
  if (answer === undefined) return 'unknown';
  return answer.hasHistory ? 'some' : 'none';
}

/** Never rejects. A member of an older release records nothing, but yields `remembered`. */
export async function introduce(
  question: HistoryQuestion,
  { address, member }: { readonly address: string; readonly member: MemberIdentity },
): Promise<Acquaintance | 'unknown'> {
  const answer = await ask(question, { address, member });
  if (answer === undefined) return 'unknown';
  if (answer.isLeftBehind) return 'left-behind';
  return answer.hasOtherDisk ? 'other-disk' : 'remembered';
}

/** Undefined when the member does not respond. Never rejects. */
export async function askVersions(
  question: HistoryQuestion,
  address: string,
): Promise<VersionReport | undefined> {
  const answer = await ask(question, { address });
  if (answer === undefined) return undefined;
  const supportedVersion = reportedVersion(answer.supportedVersion);
  return { supportedVersion, clusterVersion: reportedVersion(answer.clusterVersion) };
}

/** The Raft configuration that removed the member at this address, if it has applied one. */
export async function askRemoval(
  question: HistoryQuestion,
  address: string,
): Promise<ShardMeta | undefined> {
  const shard = (await ask(question, { address }))?.shard;
  return shard && readShard(shard);
}

type Answer = Partial<ProbeReplicaResponse>;

/** Returns undefined if the member is down or too busy to respond. Callers treat both alike. */
async function ask(
  { clock, transport }: HistoryQuestion,
  { address, member }: { readonly address: string; readonly member?: MemberIdentity },
): Promise<Answer | undefined> {
  const deadline = clock.now() + ASK_TIMEOUT_MS;
  const who = member && {
    memberName: member.name,
    memberNonce: member.nonce,
    incarnation: member.start.incarnation,
    earlierIncarnations: member.start.earlier,
  };
  try {
    const value = { shardId: PROPHET_SHARD, replicaId: NO_ID, ...who };
    const request = { request: { case: 'probeReplica', value } } as const;
    const { response } = await transport.call(address, request, { toStoreId: NO_ID, deadline });
    return response.case === 'probeReplica' ? response.value : undefined;
  } catch (error) {
    const isLeftBehind = error instanceof MatrixError && error.code === 'LEFT_BEHIND';
    return isLeftBehind ? { hasHistory: true, hasOtherDisk: false, isLeftBehind } : undefined;
  }
}
