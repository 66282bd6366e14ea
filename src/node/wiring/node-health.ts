// The liveness and readiness of this node. Liveness never depends on other nodes, because
// Kubernetes would otherwise kill every pod of a cluster that has lost quorum. Readiness means that
// clients may be sent here: the node has joined and has no local problem. A Prophet without quorum
// is only a warning, because reads and writes continue without it, and unready nodes would be cut
// off from their clients (lesson 21).

import type { Verifiers } from '../../lib/auth/caller.ts';
import type { PolicySource } from '../../lib/auth/policy-source.ts';
import {
  type DiskLevel,
  type DiskSpace,
  describeUsed,
  isOutOfSpace,
  rejectsWrites,
} from '../../lib/kernel/cluster/disk-level.ts';
import { PROPHET_SHARD } from '../../lib/kernel/ids.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import { LOCKED_OUT, type Protection } from '../access/protection.ts';
import type { QuarantinedShard } from '../core/store/local-store.ts';
import type { MemberState } from '../integrity/disk-identity/prophet-member.ts';
import type { ReplicationWatch } from '../prophet/client/replication-watch.ts';
import type { Health, HealthCheck, TlsHealth } from '../server/routes/probes.ts';

export interface DiskState {
  readonly level: DiskLevel;
  readonly space: DiskSpace;
}

export interface NodeHealthOptions {
  readonly roles: { readonly isProphet: boolean; readonly isData: boolean };
  /** Called for every report. */
  readonly disk: () => DiskState;
  readonly corrupt: () => readonly QuarantinedShard[];
  /** Whether the local Prophet member knows a leader of its group. */
  readonly hasProphetLeader: () => boolean;
  /** Absent with `--tls off`. */
  readonly tls?: (() => TlsHealth) | undefined;
  readonly auth?: AuthState;
  /** Absent without `--ready-when-replicated`. */
  readonly replication?: Pick<ReplicationWatch, 'missingReplicas'> | undefined;
}

interface AuthState extends Pick<Verifiers, 'serviceAccounts'> {
  /** Absent without `--auth`. */
  readonly policy?: PolicySource | undefined;
  readonly protection?: Pick<Protection, 'isSet'>;
}

/** The maximum number of corrupt replicas that a warning lists. */
const CORRUPT_LISTED_MAX = 3;

const LEADERLESS =
  'Prophet has no leader: shards with a quorum continue to serve, but no replica is replaced or moved until a majority of the members is up';

const NOT_VOTING = {
  joining: 'this node is joining Prophet and does not vote yet',
  outside: 'this node has the role prophet, but is not a member: see `mkv prophet add`',
} as const;

export class NodeHealth {
  readonly #options: NodeHealthOptions;
  #isOpen = false;
  #isRegistered = false;
  #member: MemberState = 'waiting';
  #isStopping = false;
  #isDraining = false;

  constructor(options: NodeHealthOptions) {
    this.#options = options;
  }

  /** The replicas on disk are open and the transport has started. */
  opened(): void {
    this.#isOpen = true;
  }

  /** Prophet has registered the store. */
  registered(): void {
    this.#isRegistered = true;
  }

  /** The store was decommissioned. The node keeps serving without it and is ready again. */
  removed(): void {
    this.#isRegistered = true;
    this.#isDraining = false;
  }

  /** While the store is draining, clients should prefer the nodes that will remain. */
  draining(isDraining: boolean): void {
    this.#isDraining = isDraining;
  }

  member(state: MemberState): void {
    this.#member = state;
  }

  stopping(): void {
    this.#isStopping = true;
  }

  report(): Omit<Health, 'isReady'> {
    const { roles, disk, replication, auth = {} } = this.#options;
    const corrupt = this.#options.corrupt();
    const checks = [
      check('storage', this.#isOpen, 'the replicas on disk are still being opened'),
      check('stopping', !this.#isStopping, 'the node is stopping'),
      diskCheck(disk()),
    ];
    if (roles.isData) {
      checks.push(check('store', this.#isRegistered, 'Prophet has not registered the store yet'));
      checks.push(check('draining', !this.#isDraining, 'the store is draining'));
      checks.push(replicasCheck(corrupt.filter(({ meta }) => meta.id !== PROPHET_SHARD)));
      if (replication) checks.push(replicationCheck(replication, disk()));
    }
    if (roles.isProphet) {
      checks.push(this.#memberCheck(corrupt.find(({ meta }) => meta.id === PROPHET_SHARD)));
    }
    checks.push(...authChecks(auth, roles));
    const tls = this.#options.tls?.();
    const report = {
      isLive: true,
      checks,
      ...(auth.policy && { isAuthEnabled: true }),
      ...(auth.protection?.isSet && { isProtected: true }),
    };
    if (tls === undefined) return report;
    // Only a warning, because certificates that expire together would make all nodes unready.
    const { warning } = tls;
    checks.push({ name: 'tls', problem: '', ...(warning !== undefined && { warning }) });
    return { ...report, tls };
  }

  #memberCheck(corrupt: QuarantinedShard | undefined): HealthCheck {
    const { roles, replication, hasProphetLeader } = this.#options;
    const name = 'prophet';
    if (corrupt !== undefined) {
      const text = describeMember(corrupt);
      const isUnready = replication !== undefined && !roles.isData;
      return isUnready ? { name, problem: text } : { name, problem: '', warning: text };
    }
    if (this.#member === 'waiting') {
      return {
        name,
        problem: "waiting for Prophet's leader, or in a new cluster for all of --initial-prophet",
      };
    }
    if (this.#member !== 'voter') {
      const text = NOT_VOTING[this.#member];
      // The store on this node still serves.
      return roles.isData ? { name, problem: '', warning: text } : { name, problem: text };
    }
    return hasProphetLeader() ? { name, problem: '' } : { name, problem: '', warning: LEADERLESS };
  }
}

function check(name: string, holds: boolean, problem: string): HealthCheck {
  return { name, problem: holds ? '' : problem };
}

/**
 * A data node is not ready until it can check users. A stale policy is only a warning, because all
 * nodes would fail together, and the operator needs them to repair Prophet.
 */
function authChecks(
  { policy: source, protection, serviceAccounts }: AuthState,
  { isData }: NodeHealthOptions['roles'],
): HealthCheck[] {
  const name = 'auth';
  if (source === undefined)
    return protection?.isSet ? [{ name, problem: LOCKED_OUT.text, isPublic: true }] : [];
  if (isData && source.policy === undefined) {
    return [{ name, problem: source.problem ?? 'the policy is not loaded yet' }];
  }
  const keysProblem = serviceAccounts?.problem;
  const warning = [
    source.problem && `${source.problem}; users are rejected`,
    keysProblem && `--service-account-keys cannot be loaded: ${keysProblem}`,
  ]
    .filter((text) => text !== undefined)
    .join('; ');
  return [{ name, problem: '', ...(warning !== '' && { warning }) }];
}

/** Only a warning: the other replicas keep serving, and Prophet replaces these (lesson 23). */
function replicasCheck(corrupt: readonly QuarantinedShard[]): HealthCheck {
  const [first] = corrupt;
  if (first === undefined) return { name: 'replicas', problem: '' };
  const listed = corrupt
    .slice(0, CORRUPT_LISTED_MAX)
    .map(({ meta, reason }) => `shard ${meta.id} (${reason})`);
  const more = corrupt.length > listed.length ? ` and ${corrupt.length - listed.length} more` : '';
  const warning = `corrupt and out of service until they are replaced: ${listed.join(', ')}${more}`;
  return { name: 'replicas', problem: '', warning };
}

/** A full disk makes this a warning: it may block repairs everywhere, and clients must delete. */
function replicationCheck(
  { missingReplicas: missing }: NonNullable<NodeHealthOptions['replication']>,
  { level }: DiskState,
): HealthCheck {
  const name = 'replication';
  if (missing === undefined) return { name, problem: 'Prophet has not checked the replicas yet' };
  if (missing === 0) return { name, problem: '' };
  const text = `the replicas of ${counted(missing, 'shard')} are being restored`;
  return rejectsWrites(level) ? { name, problem: '', warning: text } : { name, problem: text };
}

/** Prophet's group continues without a corrupt member, and this node's store is not affected. */
function describeMember({ reason }: QuarantinedShard): string {
  return `this node's Prophet member is corrupt and stays out of its group until you run \`mkv prophet replace\`: ${reason}`;
}

/**
 * A full disk is only a warning. If every node were full and unready, a load balancer would block
 * the deletes that free space (lesson 16).
 */
function diskCheck({ level, space }: DiskState): HealthCheck {
  const used = `${describeUsed(space)} of the disk is used`;
  if (isOutOfSpace(level, space)) {
    return { name: 'disk', problem: `${used}: the node has stopped writing until space is freed` };
  }
  switch (level) {
    case 'roomy':
      return { name: 'disk', problem: '' };
    case 'crowded':
      return { name: 'disk', problem: '', warning: `${used}: the store receives no new replicas` };
    case 'full':
    case 'exhausted':
      return { name: 'disk', problem: '', warning: `${used}: the store accepts only deletes` };
  }
}
