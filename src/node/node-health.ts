// What makes this node live and ready. Live never depends on others, or Kubernetes would kill every
// pod of a cluster that has lost its quorum. Ready means that users may be sent here: the node has
// joined and nothing of its own stands in the way. A Prophet without a majority is a warning only,
// as data is served on without it, and nodes that are not ready would be cut off from their users
// (lesson 21).

import {
  type DiskLevel,
  type DiskSpace,
  describeUsed,
  isOutOfSpace,
} from '../kernel/disk-level.ts';
import { PROPHET_SHARD } from '../kernel/ids.ts';
import type { MemberState } from './identity/prophet-member.ts';
import type { HealthCheck } from './routing/services.ts';
import type { QuarantinedShard } from './store/local-store.ts';

/** How the disk stands. */
export interface DiskState {
  readonly level: DiskLevel;
  readonly space: DiskSpace;
}

export interface NodeHealthOptions {
  readonly roles: { readonly isProphet: boolean; readonly isData: boolean };
  /** Looked at with every question. */
  readonly disk: () => DiskState;
  readonly damaged: () => readonly QuarantinedShard[];
  /** Whether the member of Prophet here knows a leader of its group. */
  readonly hasProphetLeader: () => boolean;
}

/** Of so many damaged replicas one is told which they are. */
const DAMAGED_TOLD_MAX = 3;

const LEADERLESS =
  'Prophet has no leader: data is served on, but no replica is replaced or moved until most members are there';

const NOT_VOTING = {
  joining: 'this node is joining Prophet and does not vote yet',
  outside: 'this node has the role prophet, but is not a member: see `mkv prophet add`',
} as const;

export class NodeHealth {
  readonly #roles: NodeHealthOptions['roles'];
  readonly #disk: NodeHealthOptions['disk'];
  readonly #damaged: NodeHealthOptions['damaged'];
  readonly #hasProphetLeader: NodeHealthOptions['hasProphetLeader'];
  #isOpen = false;
  #isRegistered = false;
  #member: MemberState = 'waiting';
  #isStopping = false;
  #isDraining = false;

  constructor({ roles, disk, damaged, hasProphetLeader }: NodeHealthOptions) {
    this.#roles = roles;
    this.#disk = disk;
    this.#damaged = damaged;
    this.#hasProphetLeader = hasProphetLeader;
  }

  /** The replicas on disk are open and the node talks. */
  opened(): void {
    this.#isOpen = true;
  }

  /** Prophet knows the store. */
  registered(): void {
    this.#isRegistered = true;
  }

  /**
   * The store was drained for good: there is nothing to wait for, and the node serves on without.
   */
  removed(): void {
    this.#isRegistered = true;
    this.#isDraining = false;
  }

  /** Whether the store is being emptied: users had better ask nodes that stay. */
  draining(isDraining: boolean): void {
    this.#isDraining = isDraining;
  }

  /** The part that this node has in Prophet's group. */
  member(state: MemberState): void {
    this.#member = state;
  }

  stopping(): void {
    this.#isStopping = true;
  }

  report(): { readonly isLive: boolean; readonly checks: readonly HealthCheck[] } {
    const damaged = this.#damaged();
    const checks = [
      check('storage', this.#isOpen, 'the replicas on disk are still being opened'),
      check('stopping', !this.#isStopping, 'the node is stopping'),
      diskCheck(this.#disk()),
    ];
    if (this.#roles.isData) {
      checks.push(check('store', this.#isRegistered, 'Prophet has not registered the store yet'));
      checks.push(check('draining', !this.#isDraining, 'the store is being emptied'));
      checks.push(replicasCheck(damaged.filter(({ meta }) => meta.id !== PROPHET_SHARD)));
    }
    if (this.#roles.isProphet) {
      checks.push(this.#memberCheck(damaged.find(({ meta }) => meta.id === PROPHET_SHARD)));
    }
    return { isLive: true, checks };
  }

  #memberCheck(damaged: QuarantinedShard | undefined): HealthCheck {
    const name = 'prophet';
    if (damaged !== undefined) return { name, problem: '', warning: describeMember(damaged) };
    if (this.#member === 'waiting') {
      return { name, problem: 'waiting for a majority of the Prophet members' };
    }
    if (this.#member !== 'voter') {
      const text = NOT_VOTING[this.#member];
      // The store on this node serves all the same.
      return this.#roles.isData ? { name, problem: '', warning: text } : { name, problem: text };
    }
    return this.#hasProphetLeader()
      ? { name, problem: '' }
      : { name, problem: '', warning: LEADERLESS };
  }
}

function check(name: string, holds: boolean, problem: string): HealthCheck {
  return { name, problem: holds ? '' : problem };
}

/** The other replicas serve on, and Prophet sees to these: nothing to wait for (lesson 23). */
function replicasCheck(damaged: readonly QuarantinedShard[]): HealthCheck {
  const [first] = damaged;
  if (first === undefined) return { name: 'replicas', problem: '' };
  const told = damaged
    .slice(0, DAMAGED_TOLD_MAX)
    .map(({ meta, reason }) => `shard ${meta.id} (${reason})`);
  const more = damaged.length > told.length ? ` and ${damaged.length - told.length} more` : '';
  const warning = `damaged and out of service until they are replaced: ${told.join(', ')}${more}`;
  return { name: 'replicas', problem: '', warning };
}

/** Its group continues without it, and the store on this node is not affected. */
function describeMember({ reason }: QuarantinedShard): string {
  return `the member of Prophet here is damaged and stays out of its group until \`mkv prophet replace\`: ${reason}`;
}

/**
 * A disk that takes no new data is a warning only: where all nodes stand like that, a load balancer
 * that sends nobody to them would keep people from deleting, which is the way out (lesson 16).
 */
function diskCheck({ level, space }: DiskState): HealthCheck {
  const used = `${describeUsed(space)} of the disk is used`;
  if (isOutOfSpace(level, space)) {
    return { name: 'disk', problem: `${used}: the node writes nothing until there is space` };
  }
  switch (level) {
    case 'roomy':
      return { name: 'disk', problem: '' };
    case 'crowded':
      return { name: 'disk', problem: '', warning: `${used}: it gets no further replicas` };
    case 'full':
    case 'exhausted':
      return { name: 'disk', problem: '', warning: `${used}: it takes no new data, only deletes` };
  }
}
