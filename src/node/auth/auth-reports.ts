// Asks nodes directly whether they check credentials, and which revision of the policy they use.
// After a change, the same call makes them load the new revision first.

import type { NodeAuthStatus } from '../../auth/policy-service.ts';
import { type Clock, sleep } from '../../kernel/clock.ts';
import type { MemberAddress } from '../../kernel/membership.ts';
import type { PeerResponse } from '../../wire/gen/matrixkv/v1/peer_pb.ts';
import { type Collected, collect, type FanOutOptions } from '../routing/fan-out.ts';
import type { PolicyCache } from './policy-cache.ts';

export interface AuthReportsOptions extends FanOutOptions {
  readonly clock: Clock;
  /** Undefined without `--auth`. */
  readonly cache: PolicyCache | undefined;
  readonly tlsMode: NodeAuthStatus['tlsMode'];
  readonly isUnprotected: boolean;
}

export interface AuthQuery {
  /** A node with `--auth` tries to load this revision before it responds. */
  readonly minRevision: number;
  readonly deadline: number;
}

const TLS_MODES = ['off', 'prefer', 'require'] as const;

export class AuthReports {
  readonly #options: AuthReportsOptions;

  constructor(options: AuthReportsOptions) {
    this.#options = options;
  }

  /** This node's report. Resolves by the deadline. */
  async local({ minRevision, deadline }: AuthQuery): Promise<NodeAuthStatus> {
    const { clock, cache, nodeName: name, tlsMode, isUnprotected } = this.#options;
    if (cache !== undefined) {
      const settled = new AbortController();
      const timeout = sleep(clock, Math.max(0, deadline - clock.now()), settled.signal);
      await Promise.race([cache.catchUp(minRevision), timeout]).finally(() => settled.abort());
    }
    const revision = cache?.policy?.revision;
    return { name, authEnabled: cache !== undefined, tlsMode, isUnprotected, revision };
  }

  /** The reports of this node and the given ones, sorted by name. */
  async collect(
    nodes: readonly MemberAddress[],
    query: AuthQuery,
  ): Promise<Collected<NodeAuthStatus>> {
    const { minRevision, deadline } = query;
    const request = { case: 'authStatus', value: { minRevision } } as const;
    const [own, { reports, unreachable }] = await Promise.all([
      this.local(query),
      collect(this.#options, { nodes, request, deadline, read: readReport }),
    ]);
    return { reports: [own, ...reports].sort((a, b) => (a.name < b.name ? -1 : 1)), unreachable };
  }
}

function readReport(
  response: PeerResponse['response'],
  { name }: MemberAddress,
): NodeAuthStatus | undefined {
  // A release that does not know the call has no `--auth` either.
  if (response.case === 'error' && response.value.code === 'UNSUPPORTED') {
    const unknown = { tlsMode: 'unknown', revision: undefined } as const;
    return { name, authEnabled: false, isUnprotected: false, ...unknown };
  }
  // Another node may have taken over the address.
  if (response.case !== 'authStatus' || response.value.name !== name) return undefined;
  const { authEnabled, isUnprotected, revision } = response.value;
  const tlsMode = TLS_MODES.find((mode) => mode === response.value.tlsMode) ?? 'unknown';
  return { name, authEnabled, tlsMode, isUnprotected, revision };
}
