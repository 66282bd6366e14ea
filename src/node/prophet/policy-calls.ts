// Serves the access policy on Prophet's leader.

import { checkChange } from '../../auth/policy-limits.ts';
import type { Clock } from '../../kernel/clock.ts';
import { AUTH_VERSION, RESTORE_VERSION } from '../../kernel/cluster-version.ts';
import { type MemberAddress, resolveMembers } from '../../kernel/membership.ts';
import type { Leadership } from './leadership.ts';
import type { LocalMember } from './members/local-member.ts';
import { rejected } from './members/member-changes.ts';
import type * as protocol from './protocol.ts';
import type { Command } from './state/commands.ts';
import type { ProphetMachine } from './state/prophet-machine.ts';

export interface PolicyCallsOptions {
  readonly clock: Clock;
  readonly machine: ProphetMachine;
  readonly local: LocalMember;
  /** Resolves after a read barrier, and rejects unless this member is the leader. */
  readonly leadUpToDate: (deadline: number) => Promise<Leadership>;
  readonly propose: (command: Command, deadline: number) => Promise<number>;
}

export class PolicyCalls {
  readonly #options: PolicyCallsOptions;

  constructor(options: PolicyCallsOptions) {
    this.#options = options;
  }

  /** The barrier keeps a deposed leader from confirming a policy that has changed. */
  async read(
    { minRevision }: protocol.ReadPolicyRequest,
    deadline: number,
  ): Promise<protocol.ReadPolicyResponse> {
    await this.#options.leadUpToDate(deadline);
    const { policy } = this.#options.machine.state;
    const { revision } = policy;
    return { revision, policy: revision >= minRevision ? policy : undefined };
  }

  async prepare(deadline: number): Promise<protocol.PreparePolicyChangeResponse> {
    const { clock, machine } = this.#options;
    await this.#requireVersion(AUTH_VERSION, deadline);
    return { revision: machine.state.policy.revision, wallMs: Math.floor(clock.wallNow()) };
  }

  async change(
    request: protocol.ChangePolicyRequest,
    deadline: number,
  ): Promise<protocol.ChangePolicyResponse> {
    // Keeps an oversized change out of the log.
    checkChange(request.change);
    const version = request.change.type === 'merge' ? RESTORE_VERSION : AUTH_VERSION;
    await this.#requireVersion(version, deadline);
    const revision = await this.#options.propose({ type: 'change-policy', ...request }, deadline);
    return { revision, nodes: this.#nodes() };
  }

  /** Raises the version if every node supports it, and otherwise names those that do not. */
  async #requireVersion(version: number, deadline: number): Promise<void> {
    const { machine, local, leadUpToDate } = this.#options;
    const { members } = await leadUpToDate(deadline);
    if (machine.state.clusterVersion >= version) return;
    if (local.versions().supportedVersion < version) {
      const reason = `${local.name} runs an older release`;
      throw rejected(`Cluster version ${version} is not available yet: ${reason}`);
    }
    await members.upgrade.raise(deadline);
  }

  #nodes(): readonly MemberAddress[] {
    const { machine, local } = this.#options;
    const { membership, stores } = machine.state;
    const present = [...stores.values()].filter(
      ({ state, address }) => state !== 'removed' && address !== '',
    );
    const nodes = [...resolveMembers(membership, local.configured), ...present];
    return nodes.map(({ name, address }) => ({ name, address }));
  }
}
