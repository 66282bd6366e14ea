// The conditions of a cluster, each with a stable reason. `Ready` summarizes Available, Progressing
// and Degraded. Only a cluster with TLS has TLSReady.
// A condition reports only what this reconcile observed, and is Unknown otherwise.
// conditions.long.test.ts lists the rules that hold between them.

import { formatTime } from '../../lib/kernel/clock.ts';
import { OLDEST_CLUSTER_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import type {
  ClusterCondition,
  ClusterStatus,
  MatrixKVCluster,
  OperationType,
} from '../cluster/custom-resource.ts';
import type { KubeObject } from '../kube/objects.ts';
import { hasServed } from '../model/history.ts';
import { isFounded } from '../model/membership.ts';
import { activeTlsOf } from '../model/tls-mode.ts';
import { needsOfflineUpgrade } from '../model/version-floor.ts';
import { databaseOf, isReady, newestRevision, podsOf, setOf, type World } from '../model/world.ts';
import { resizeOf } from '../policies/fit-claims.ts';
import type { Move } from '../policies/policy.ts';
import { describeMove } from './describe-move.ts';
import { type Finding, no, unknown, yes } from './finding.ts';
import { isRoutine, outagesOf, type Problem, problemsOf } from './problems.ts';
import { describeHeldVersion, describeProtection } from './protection.ts';
import { acceptsRestore, describeRestore, describeRestored } from './restore-status.ts';
import { describeModeChange, describeTls } from './tls-status.ts';

const PROGRESS_REASONS: Readonly<Record<OperationType, string>> = {
  ScaleIn: 'Draining',
  Upgrade: 'Upgrading',
  Replace: 'ReplacingStore',
  MoveVolume: 'MovingVolumes',
  AddMember: 'AddingMember',
  RemoveMember: 'RemovingMember',
  ReplaceMember: 'ReplacingMember',
};

interface Planned {
  readonly move: Move | undefined;
  readonly isApplied: boolean;
}

interface Findings {
  readonly available: Finding;
  readonly progressing: Finding;
  readonly degraded: Finding;
}

type WithConditions = KubeObject & { readonly status?: Pick<ClusterStatus, 'conditions'> };

/** With these reasons of Progressing, the cluster does not match the resource. */
const UNMET: ReadonlySet<string> = new Set([
  'Paused',
  'TLSModeMissing',
  'VolumeMoveBlocked',
  'VolumeResizeFailed',
  'VolumeResizePending',
]);

/** With these reasons of Progressing, only a person can help. */
const NEEDS_PERSON: ReadonlySet<string> = new Set([
  'TLSModeMissing',
  'VolumeMoveBlocked',
  'WaitingForHuman',
]);

const PROBLEMS_SHOWN_MAX = 5;
const APPLYING = yes('Applying', 'objects are being updated');

export function conditionsOf(world: World, planned: Planned): readonly ClusterCondition[] {
  const { available, progressing, degraded } = isSuspended(world)
    ? observeSuspended(world, planned)
    : observeRunning(world, planned);
  const conflict = world.conflicts.join('; ');
  const tooOld = needsOfflineUpgrade(world) ? describeTooOld(world) : undefined;
  const blocked = tooOld ?? (conflict === '' ? undefined : no('NameConflict', conflict));
  const paused = world.spec.isPaused
    ? (tooOld ?? no('Paused', 'spec.paused is true: reconciliation is paused'))
    : undefined;
  const tls = activeTlsOf(world);
  const restored = describeRestored(world);
  const ready =
    blocked ?? describeReady({ available, progressing: paused ?? progressing, degraded });
  // The Stalled condition makes kstatus report a failure instead of waiting.
  const isStalled = NEEDS_PERSON.has(progressing.reason);
  const findings = {
    Ready: ready,
    Available: available,
    Progressing: paused ?? blocked ?? progressing,
    Degraded: degraded,
    Protected: describeProtection(world),
    ...(tls && { TLSReady: describeTls({ ...world, tls }) }),
    ...(restored && { Restored: restored }),
    ...(isStalled && { Stalled: yes(progressing.reason, progressing.message) }),
  };
  return withTimes(findings, { resource: world.cluster, now: world.now });
}

/** This also shows after the upgrade, until Prophet has reported the new version. */
function describeTooOld({ spec }: World): Finding {
  const fields = spec.statesTlsMode ? 'spec.version' : 'spec.version and spec.tls.mode';
  const message = `reconciliation is paused until Prophet reports cluster version ${OLDEST_CLUSTER_VERSION} or later. To upgrade older nodes, set spec.suspend, change ${fields}, and resume`;
  return no('ClusterVersionTooLow', message);
}

/** The status for an invalid spec. The pods keep running, but are not observed meanwhile. */
export function invalidSpecStatus(
  cluster: MatrixKVCluster,
  specError: string,
  now: number,
): ClusterStatus {
  const invalid = no('InvalidSpec', specError);
  const findings = {
    Ready: invalid,
    Available: unknown(invalid),
    Progressing: invalid,
    Degraded: unknown(invalid),
    Stalled: yes(invalid.reason, specError),
  };
  const conditions = withTimes(findings, { resource: cluster, now });
  return { ...cluster.status, observedGeneration: cluster.metadata.generation ?? 0, conditions };
}

/** A condition keeps its transition time until its status changes. */
export function withTimes(
  findings: Readonly<Record<string, Finding>>,
  { resource, now }: { readonly resource: WithConditions; readonly now: number },
): readonly ClusterCondition[] {
  return Object.entries(findings).map(([type, finding]) => {
    const before = resource.status?.conditions?.find((condition) => condition.type === type);
    const hasChanged = before?.status !== finding.status;
    return {
      type,
      ...finding,
      observedGeneration: resource.metadata.generation ?? 0,
      lastTransitionTime: hasChanged ? formatTime(now) : before.lastTransitionTime,
    };
  });
}

/** A paused operator stops no pod, so `suspend` has no effect then. */
function isSuspended({ spec, pods }: World): boolean {
  return spec.isSuspended && (!spec.isPaused || pods.length === 0);
}

function observeSuspended(world: World, { isApplied }: Planned): Findings {
  const { length } = world.pods;
  const pods =
    length === 0 ? 'all pods are stopped' : `${counted(length, 'pod')} still terminating`;
  const suspended = no('Suspended', `spec.suspend is true: ${pods}`);
  const progressing =
    isApplied && length === 0 ? describeIdle(world) : withObstacle(APPLYING, world);
  return { available: suspended, progressing, degraded: suspended };
}

function observeRunning(world: World, planned: Planned): Findings {
  const problems = problemsOf(world);
  const available = describeAvailable(world, problems);
  const work = describeWork(world, { ...planned, available, problems });
  const progressing = work === undefined ? describeIdle(world) : withObstacle(work, world);
  return { available, progressing, degraded: describeDegraded(problems, available) };
}

/** Whether clients are served. */
function describeAvailable(world: World, problems: readonly Problem[]): Finding {
  const bootstrap = hasServed(world) ? '' : describeBootstrap(world);
  if (bootstrap !== '') return no('Bootstrapping', bootstrap);
  const [outage] = outagesOf(world);
  if (outage !== undefined) return no(outage.reason, outage.text);
  if (!podsOf(world, 'data').some(isReady)) {
    return no('NoPodsReady', 'no data pod is ready, so the Service has no endpoints');
  }
  if (world.database === 'unreachable') {
    const message = `no node responds to the operator${describeContact(world)}`;
    return unknown({ reason: 'ProphetUnreachable', message });
  }
  if ((databaseOf(world)?.shardsWithoutLeader ?? 0) > 0) {
    const message = "Prophet's new leader has not received heartbeats from all stores yet";
    return unknown({ reason: 'AwaitingReports', message });
  }
  const restore = describeRestore(world);
  if (restore !== undefined) return restore;
  const reason = problems.length === 0 ? 'QuorumHealthy' : 'QuorumAvailable';
  return yes(reason, 'every shard has a leader');
}

function describeContact({ contactProblem }: World): string {
  return contactProblem && ` (${contactProblem})`;
}

/** What a new cluster is waiting for, or '' once it serves. */
function describeBootstrap(world: World): string {
  const { database, spec } = world;
  if (database === 'unreachable') return `no node has responded yet${describeContact(world)}`;
  if (database === 'leaderless') {
    return isFounded(world)
      ? 'Prophet has no leader yet: if most of its volumes are lost, see docs/operate/recovery.md'
      : 'Prophet is electing its first leader';
  }
  if (!database.isBootstrapped) {
    const { length } = database.stores;
    return length < spec.replication
      ? `${length} of the first ${spec.replication} stores have joined`
      : 'the first shards are being created';
  }
  if (database.shardsWithoutLeader > 0) return 'the first shards are electing their leaders';
  return podsOf(world, 'data').some(isReady) ? '' : 'no data pod is ready yet';
}

/** Undefined when the cluster is known to match the resource, except perhaps for volume sizes. */
function describeWork(
  world: World,
  found: Planned & { readonly available: Finding; readonly problems: readonly Problem[] },
): Finding | undefined {
  const { move, isApplied, available, problems } = found;
  if (move !== undefined) {
    const { type, step } = move.operation;
    if (step === 'Blocked') return no('VolumeMoveBlocked', describeMove(move));
    const reason = step === 'WaitingForHuman' ? 'WaitingForHuman' : PROGRESS_REASONS[type];
    return yes(reason, describeMove(move));
  }
  const modeChange = describeModeChange(world);
  if (modeChange !== undefined) return modeChange;
  if (available.reason === 'Bootstrapping') return yes('Bootstrapping', available.message);
  const database = databaseOf(world);
  const wanted = world.spec.data.replicas;
  const stores = database?.stores.filter(({ state }) => state !== 'Removed').length ?? 0;
  if (database?.isBootstrapped === true && stores < wanted) {
    return yes('ScalingOut', `${stores} of ${wanted} stores have joined`);
  }
  // Until a StatefulSet has observed its template, outdated pods cannot be recognized.
  const sets = [setOf(world, 'prophet'), setOf(world, 'data')];
  if (!isApplied || sets.some((set) => newestRevision(set) === undefined)) return APPLYING;
  const missing = problems.find(({ reason }) => reason === 'PodNotCreated');
  if (missing !== undefined) return yes(missing.reason, missing.text);
  return database?.isBootstrapped === true ? undefined : unknown(available);
}

function describeIdle(world: World): Finding {
  const held = describeHeldVersion(world);
  if (held !== undefined) return withObstacle(held, world);
  const resize = resizeOf(world);
  if (world.obstacle !== '' && !UNMET.has(resize?.reason ?? ''))
    return no('Retrying', world.obstacle);
  if (resize === undefined) return no('Reconciled', 'all objects match the resource');
  return (resize.reason === 'ResizingVolumes' ? yes : no)(resize.reason, resize.message);
}

function describeDegraded(problems: readonly Problem[], available: Finding): Finding {
  const [first] = problems;
  if (first === undefined) {
    // Without Prophet's view, ready pods do not prove that shards are fully replicated.
    if (!acceptsRestore(available)) return unknown(available);
    return no('AllHealthy', 'every pod is ready, and every shard has all its replicas');
  }
  const more = problems.length - PROBLEMS_SHOWN_MAX;
  const texts = problems.slice(0, PROBLEMS_SHOWN_MAX).map(({ text }) => text);
  return yes(first.reason, [...texts, ...(more > 0 ? [`${more} more`] : [])].join('; '));
}

function describeReady(findings: Findings): Finding {
  const ready = describeCause(findings);
  const { reason, message } = findings.progressing;
  if (reason !== 'Paused' || ready.message.includes(message)) return ready;
  return { ...ready, message: `${message}; ${ready.message}` };
}

function describeCause({ available, progressing, degraded }: Findings): Finding {
  const isDegraded = degraded.status === 'True';
  // A failure explains more than the operation that waits for it.
  if (isDegraded && !isRoutine(degraded)) return no(degraded.reason, degraded.message);
  const isBusy = progressing.status !== 'False' || UNMET.has(progressing.reason);
  const cause = available.status !== 'True' ? available : isBusy ? progressing : undefined;
  if (cause === undefined) return (isDegraded ? no : yes)(degraded.reason, degraded.message);
  if (!isDegraded || degraded.message.includes(cause.message)) {
    return no(cause.reason, isDegraded ? degraded.message : cause.message);
  }
  return no(cause.reason, `${cause.message}; ${degraded.message}`);
}

function withObstacle(finding: Finding, { obstacle }: World): Finding {
  return obstacle === '' ? finding : { ...finding, message: `${finding.message}; ${obstacle}` };
}
