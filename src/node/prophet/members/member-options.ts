// Compares the cluster-wide options of Prophet's members during one leader term. The replication
// factor changes only when all members agree, so that an election cannot drop replicas. For the
// other options, the leader's own value applies.

import { type Clock, sleep } from '../../../lib/kernel/clock.ts';
import { isClaimed, resolveMembers } from '../../../lib/kernel/cluster/membership.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { ProphetConfig } from '../prophet-config.ts';
import type { ProphetMachine } from '../state/prophet-machine.ts';
import type { ClusterOptions, LocalMember } from './local-member.ts';

export interface MemberOptionsOptions {
  readonly machine: ProphetMachine;
  readonly local: LocalMember;
  readonly config: ProphetConfig;
  readonly clock: Clock;
  readonly observer: Observer;
}

const FACTOR = 'max-replicas';
/** The members are asked on demand, and at most this often. */
const ASK_MS = 1000;
/** Older responses may come from a process that has restarted since. */
const FRESH_MS = 2 * ASK_MS;
/** A status request waits no longer than this for an unresponsive member. */
const WAIT_MS = 200;

export function clusterOptionsOf(config: ProphetConfig): ClusterOptions {
  return {
    [FACTOR]: `${config.maxReplicas}`,
    'store-down-after': `${config.storeDownMs / 1000}s`,
    'prepare-after': `${config.prepareMs / 1000}s`,
    'copy-rate': `${config.copyBytesPerSecond}`,
  };
}

export class MemberOptions {
  readonly #options: MemberOptionsOptions;
  /** Each member's options by its name. Undefined for a member that did not respond. */
  readonly #reports = new Map<string, ClusterOptions | undefined>();
  #askedAt = Number.NEGATIVE_INFINITY;
  #completedAt = Number.NEGATIVE_INFINITY;
  #asking: Promise<void> | undefined;
  #logged = '';

  constructor(options: MemberOptionsOptions) {
    this.#options = options;
  }

  /** Whether the leader's replication factor may replace that of the cluster. Call repeatedly. */
  mayChangeFactor(): boolean {
    const { clock, observer } = this.#options;
    void this.#ask();
    if (clock.now() - this.#completedAt > FRESH_MS) return false;
    const reason = this.#factorWarning() ?? '';
    if (reason !== '' && reason !== this.#logged)
      observer.log.warn({ reason }, 'The value of --max-replicas is not applied');
    this.#logged = reason;
    return reason === '';
  }

  /** Updates the reports for `warnings`. Never rejects. */
  async refresh(): Promise<void> {
    const asking = this.#ask();
    if (asking === undefined) return;
    const wait = new AbortController();
    void asking.then(() => wait.abort());
    await sleep(this.#options.clock, WAIT_MS, wait.signal);
  }

  warnings(): readonly string[] {
    const { config, local } = this.#options;
    const factor = this.#factorWarning();
    const others = Object.keys(clusterOptionsOf(config))
      .filter((option) => option !== FACTOR && this.#differs(option))
      .map(
        (option) =>
          `Prophet's members differ in --${option} (${this.#describe(option)}); the value of ${local.name} applies while it leads`,
      );
    return factor === undefined ? others : [factor, ...others];
  }

  #factorWarning(): string | undefined {
    const { machine, config, local } = this.#options;
    const { maxReplicas, isBootstrapped } = machine.state.cluster;
    if (!isBootstrapped) return undefined;
    const stays = `the replication factor stays ${maxReplicas}`;
    const isUnknown = [...this.#values(FACTOR).values()].includes(undefined);
    if (this.#differs(FACTOR) || (isUnknown && config.maxReplicas !== maxReplicas))
      return `${stays} until all of Prophet's members have the same --${FACTOR} (${this.#describe(FACTOR)})`;
    if (config.isMaxReplicasDefault === true && config.maxReplicas < maxReplicas)
      return `${stays}, because ${local.name} was started without --${FACTOR}; set it on all of Prophet's members`;
    return undefined;
  }

  #differs(option: string): boolean {
    return new Set([...this.#values(option).values()].filter(Boolean)).size > 1;
  }

  #describe(option: string): string {
    return [...this.#values(option)]
      .map(([name, value]) => `${name}: ${value ?? 'unknown'}`)
      .join(', ');
  }

  /** Each member's value of the option. Undefined if it is unreachable. */
  #values(option: string): ReadonlyMap<string, string | undefined> {
    const { config, local } = this.#options;
    const reportOf = (name: string): ClusterOptions | undefined =>
      name === local.name ? clusterOptionsOf(config) : this.#reports.get(name);
    return new Map(this.#members().map(({ name }) => [name, reportOf(name)?.[option]]));
  }

  #members(): ReturnType<typeof resolveMembers> {
    const { machine, local } = this.#options;
    const { membership } = machine.state;
    return resolveMembers(membership, local.configured).filter(
      (member) => membership === undefined || isClaimed(member),
    );
  }

  /** Asks the other members for their options if that is due. Returns the calls in flight. */
  #ask(): Promise<void> | undefined {
    const { clock, local } = this.#options;
    if (this.#asking !== undefined || clock.now() - this.#askedAt < ASK_MS) return this.#asking;
    this.#askedAt = clock.now();
    const calls = this.#members()
      .filter(({ name }) => name !== local.name)
      .map(async (member) => {
        this.#reports.set(member.name, (await local.askVersions(member))?.clusterOptions);
      });
    this.#asking = Promise.all(calls).then(() => {
      this.#completedAt = clock.now();
      this.#asking = undefined;
    });
    return this.#asking;
  }
}
