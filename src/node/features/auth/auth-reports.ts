// Asks nodes directly whether they check credentials, and which revision of the policy they use.
// After a change, the same call makes them load the new revision first.

import type { AuthStatus, NodeAuthStatus } from '../../../lib/api/admin/auth.ts';
import { type Clock, sleep } from '../../../lib/kernel/clock.ts';
import type { MemberAddress } from '../../../lib/kernel/cluster/membership.ts';
import type { PeerResponse } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { PolicyCache } from '../../access/policy-cache.ts';
import { collect, type FanOutOptions } from '../../core/routing/fan-out.ts';
import type { TlsHealth } from '../../server/routes/probes.ts';

export interface AuthReportsOptions extends FanOutOptions {
  readonly clock: Clock;
  /** Undefined without `--auth`. */
  readonly cache: PolicyCache | undefined;
  readonly tlsMode: NodeAuthStatus['tlsMode'];
  /** Absent with `--tls off`. */
  readonly tlsHealth?: (() => TlsHealth) | undefined;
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
    const { clock, cache, nodeName: name, tlsMode } = this.#options;
    if (cache !== undefined) {
      const settled = new AbortController();
      const timeout = sleep(clock, Math.max(0, deadline - clock.now()), settled.signal);
      await Promise.race([cache.catchUp(minRevision), timeout]).finally(() => settled.abort());
    }
    const revision = cache?.policy?.revision;
    const warning = warningField(this.#options.tlsHealth?.().warning);
    const authEnabled = cache !== undefined;
    return { name, authEnabled, tlsMode, isUnprotected: false, revision, ...warning };
  }

  /** The reports of this node and the given ones, sorted by name. */
  async collect(
    nodes: readonly MemberAddress[],
    query: AuthQuery,
  ): Promise<Omit<AuthStatus, 'revision'>> {
    const { minRevision, deadline } = query;
    const request = { case: 'authStatus', value: { minRevision } } as const;
    const [own, others] = await Promise.all([
      this.local(query),
      collect(this.#options, { nodes, request, deadline, read: readReport }),
    ]);
    return {
      nodes: [own, ...others.reports].sort((a, b) => (a.name < b.name ? -1 : 1)),
      unreachable: others.unreachable,
    };
  }
}

function readReport(
  response: PeerResponse['response'],
  { name }: MemberAddress,
): NodeAuthStatus | undefined {
  // Another node may have taken over the address.
  if (response.case !== 'authStatus' || response.value.name !== name) return undefined;
  const { authEnabled, isUnprotected, revision, tlsWarning } = response.value;
  const tlsMode = TLS_MODES.find((mode) => mode === response.value.tlsMode) ?? 'unknown';
  return { name, authEnabled, tlsMode, isUnprotected, revision, ...warningField(tlsWarning) };
}

function warningField(tlsWarning = ''): Pick<NodeAuthStatus, 'tlsWarning'> {
  return tlsWarning === '' ? {} : { tlsWarning };
}
