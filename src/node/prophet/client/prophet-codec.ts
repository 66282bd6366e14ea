// Converts Prophet's requests and responses between protobuf messages and internal types. Identical
// fields pass through unchanged, so only the fields that differ appear here.

import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { DISK_LEVELS, type DiskLevel } from '../../../lib/kernel/cluster/disk-level.ts';
import { invalid } from '../../../lib/kernel/errors.ts';
import {
  type ClusterResponseInit,
  type RegisterStoreResponseInit,
  type Remark,
  type RemarkInit,
  type RouteInit,
  type SafetyResponseInit,
  type ShardReportInit,
  type ShardStepInit,
  type StoreHeartbeatRequestInit,
  type StoreHeartbeatResponseInit,
  type StoreStatusInit,
  type ClusterResponse as WireCluster,
  type StoreDescriptor as WireDescriptor,
  type StoreHeartbeatRequest as WireHeartbeat,
  type StoreHeartbeatResponse as WireHeartbeatResponse,
  DiskLevel as WireLevel,
  type ChangeMemberRequest as WireMemberChange,
  type ProbeMemberRequest as WireProbe,
  type RegisterStoreResponse as WireRegistered,
  type RegisterStoreRequest as WireRegistration,
  type ShardReport as WireReport,
  type Route as WireRoute,
  type SafetyResponse as WireSafety,
  type StoreStatus as WireStatus,
  type ShardStep as WireStep,
} from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { Shard } from '../../../lib/wire/gen/matrixkv/v1/shard_pb.ts';
import { fromMembership } from '../../../lib/wire/protobuf/membership-codec.ts';
import {
  checkedId,
  fromEpoch,
  fromShard,
  toShard,
} from '../../../lib/wire/protobuf/shard-codec.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type {
  ChangeMemberRequest,
  ClusterResponse,
  LoadReport,
  ProbeMemberRequest,
  RegisterStoreRequest,
  RegisterStoreResponse,
  Route,
  SafetyResponse,
  ShardReport,
  ShardStep,
  Step,
  StoreDescriptor,
  StoreHeartbeatRequest,
  StoreHeartbeatResponse,
  StoreStatus,
} from '../protocol.ts';

const UINT32_MAX = 2 ** 32 - 1;
/** Long enough for every name and nonce that the configuration allows. */
const MEMBER_BYTES_MAX = 256;
const MEMBER_ACTIONS: readonly ChangeMemberRequest['action'][] = ['add', 'remove', 'replace'];
const STATES: readonly StoreStatus['state'][] = [
  'up',
  'disconnected',
  'down',
  'draining',
  'removed',
];

const WIRE_LEVELS: Readonly<Record<DiskLevel, WireLevel>> = {
  roomy: WireLevel.ROOMY,
  crowded: WireLevel.CROWDED,
  full: WireLevel.FULL,
  exhausted: WireLevel.EXHAUSTED,
};

export function fromRegistration(request: WireRegistration): RegisterStoreRequest {
  return {
    store: fromDescriptor(request.store),
    incarnation: request.incarnation,
    nonce: request.nonce.slice(),
    earlierIncarnations: request.earlierIncarnations,
  };
}

export function toRegistered(response: RegisterStoreResponse): RegisterStoreResponseInit {
  return { storeId: response.storeId, initialShards: response.initialShards.map(toShard) };
}

export function fromRegistered(response: WireRegistered): RegisterStoreResponse {
  return {
    storeId: checkedId(response.storeId, 'store_id'),
    initialShards: response.initialShards.map(readShard),
  };
}

export function toHeartbeat(request: StoreHeartbeatRequest): StoreHeartbeatRequestInit {
  return {
    ...request,
    diskLevel: WIRE_LEVELS[request.diskLevel],
    reports: request.reports.map(toReport),
  };
}

export function fromHeartbeat(request: WireHeartbeat): StoreHeartbeatRequest {
  return {
    ...request,
    diskLevel: fromDiskLevel(request.diskLevel),
    reports: request.reports.map(fromReport),
    loads: request.loads.map(fromLoad),
  };
}

export function encodeHeartbeatResponse(
  response: StoreHeartbeatResponse,
): StoreHeartbeatResponseInit {
  return {
    ...response,
    steps: response.steps.map(toStep),
    initialShards: response.initialShards.map(toShard),
    incarnations: response.stores.map(({ incarnation }) => incarnation),
  };
}

export function decodeHeartbeatResponse({
  incarnations,
  ...response
}: WireHeartbeatResponse): StoreHeartbeatResponse {
  return {
    ...response,
    steps: response.steps.flatMap(fromStep),
    initialShards: response.initialShards.map(readShard),
    stores: response.stores.map((store, at) => ({ ...store, incarnation: incarnations[at] ?? 0 })),
  };
}

export function toRoute(route: Route): RouteInit {
  return { ...route, shard: toShard(route.shard) };
}

export function fromRoute({ shard, leader, sizeBytes, keys, load }: WireRoute): Route {
  const fields = {
    shard: readShard(shard),
    sizeBytes,
    keys,
    ...(load && { load: fromLoad(load) }),
  };
  return leader === undefined ? fields : { ...fields, leader };
}

export function toStatus(status: StoreStatus): StoreStatusInit {
  return {
    ...status,
    store: status,
    lastHeartbeatMs: Math.max(0, Math.floor(status.lastHeartbeatMs)),
    diskLevel: WIRE_LEVELS[status.diskLevel],
  };
}

export function fromStatus({ store, ...status }: WireStatus): StoreStatus {
  return {
    ...fromDescriptor(store),
    ...status,
    state: readState(status.state),
    diskLevel: fromDiskLevel(status.diskLevel),
  };
}

export function toSafety({ blockers, warnings, ...flags }: SafetyResponse): SafetyResponseInit {
  return { ...flags, blockers: blockers.map(toRemark), warnings: warnings.map(toRemark) };
}

export function fromSafety(safety: WireSafety): SafetyResponse {
  const { blockers, warnings, missingReplicas, ...flags } = safety;
  const remarks = { blockers: blockers.map(fromRemark), warnings: warnings.map(fromRemark) };
  return { ...flags, ...remarks, ...(missingReplicas > 0 && { missingReplicas }) };
}

export function fromMemberProbe({ name, nonce, replicaId }: WireProbe): ProbeMemberRequest {
  if (name.length > MEMBER_BYTES_MAX || nonce.length > MEMBER_BYTES_MAX) {
    throw invalid('Member name or nonce is too long');
  }
  return { name, nonce: nonce.slice(), replicaId };
}

export function fromMemberChange(request: WireMemberChange): ChangeMemberRequest {
  const action = MEMBER_ACTIONS.find((known) => known === request.action);
  const { name, address } = request;
  const isTooLong = name.length > MEMBER_BYTES_MAX || address.length > 2 * MEMBER_BYTES_MAX;
  if (action !== undefined && !isTooLong) return { ...request, action };
  throw invalid('The membership change is malformed');
}

export function toCluster(response: ClusterResponse): ClusterResponseInit {
  return { ...response, warnings: response.warnings.map(toRemark) };
}

export function fromCluster({ membership: wire, ...response }: WireCluster): ClusterResponse {
  const membership = fromMembership(wire);
  const warnings = response.warnings.map(fromRemark);
  return { ...response, warnings, ...(membership && { membership }) };
}

/** Decodes a shard and copies its keys, because the result outlives the frame's buffer. */
export function readShard(shard: Shard | undefined): ShardMeta {
  if (shard === undefined) throw invalid('Field shard is missing');
  const meta = fromShard(shard);
  return { ...meta, start: meta.start.slice(), end: meta.end.slice() };
}

/** Copies the key, because the report outlives the frame's buffer. */
function fromLoad(load: LoadReport): LoadReport {
  return load.hotKey.length === 0
    ? { ...load, hotKey: EMPTY }
    : { ...load, hotKey: Uint8Array.from(load.hotKey) };
}

function toRemark(text: string): RemarkInit {
  return { text };
}

function fromRemark({ text }: Remark): string {
  return text;
}

function fromDescriptor(store: WireDescriptor | undefined): StoreDescriptor {
  if (store === undefined) throw invalid('Field store is missing');
  return store;
}

function readState(text: string): StoreStatus['state'] {
  const state = STATES.find((known) => known === text);
  if (state === undefined) throw invalid(`Unknown store state ${text.slice(0, 64)}`);
  return state;
}

function toReport(report: ShardReport): ShardReportInit {
  return {
    ...report,
    shard: toShard(report.shard),
    health: report.health.map(({ replicaId, downSeconds, isPending }) => ({
      replicaId,
      downSeconds: Math.min(Math.floor(downSeconds), UINT32_MAX),
      isPending,
    })),
  };
}

function fromReport(report: WireReport): ShardReport {
  return { ...report, shard: readShard(report.shard) };
}

function toStep({ shardId, epoch, step }: ShardStep): ShardStepInit {
  return { shardId, epoch, step: toStepKind(step) };
}

function toStepKind(step: Step): ShardStepInit['step'] {
  switch (step.type) {
    case 'add-learner':
      return { case: 'addLearner', value: step };
    case 'promote':
      return { case: 'promote', value: step };
    case 'remove':
      return { case: 'remove', value: step };
    case 'transfer-leader':
      return { case: 'transferLeader', value: step };
  }
}

/** Skips a step type from a newer release. Prophet's operator eventually times out. */
function fromStep({ shardId, epoch, step: wire }: WireStep): ShardStep[] {
  const step = fromStepKind(wire);
  return step === undefined ? [] : [{ shardId, epoch: fromEpoch(epoch), step }];
}

function fromStepKind(step: WireStep['step']): Step | undefined {
  switch (step.case) {
    case 'addLearner': {
      const storeId = checkedId(step.value.storeId, 'store_id');
      const replicaId = checkedId(step.value.replicaId, 'replica_id');
      return { type: 'add-learner', replicaId, storeId };
    }
    case 'promote':
      return { type: 'promote', replicaId: step.value.replicaId };
    case 'remove':
      return { type: 'remove', replicaId: step.value.replicaId };
    case 'transferLeader':
      return { type: 'transfer-leader', replicaId: step.value.replicaId };
    default:
      return undefined;
  }
}

/** Treats a missing level, or one from a newer release, as `roomy`. */
function fromDiskLevel(wire: WireLevel): DiskLevel {
  return DISK_LEVELS.find((level) => WIRE_LEVELS[level] === wire) ?? 'roomy';
}
