// A policy in memory, for tests of the APIs. It applies changes by the same rules as Prophet, and
// is also the source that a server checks requests against.

import type { AuthStatus, ChangeResult, Unprotected } from '../../../lib/api/admin/auth.ts';
import { EMPTY_POLICY, type Policy } from '../../../lib/auth/policy.ts';
import { applyChange } from '../../../lib/auth/policy-change.ts';
import type {
  CreatedToken,
  PolicyChange,
  PolicyService,
  TokenRequest,
} from '../../../lib/auth/policy-service.ts';
import type { PolicySource } from '../../../lib/auth/policy-source.ts';
import { createTokenSecret, hashToken } from '../../../lib/auth/token-secret.ts';
import { type Clock, SystemClock } from '../../../lib/kernel/clock.ts';
import { SystemRandom } from '../../../lib/kernel/random.ts';

export class MemoryPolicy implements PolicyService, PolicySource {
  policy: Policy = EMPTY_POLICY;
  problem: string | undefined;
  /** Reported by every change, and as unreachable in the status. */
  pendingNodes: readonly string[] = [];
  readonly #clock: Clock;

  constructor(clock: Clock = new SystemClock()) {
    this.#clock = clock;
  }

  async read(): Promise<Policy> {
    return this.policy;
  }

  async change(change: PolicyChange): Promise<ChangeResult> {
    this.policy = applyChange(this.policy, { change, wallMs: this.#clock.wallNow() });
    return { revision: this.policy.revision, pendingNodes: this.pendingNodes };
  }

  async createToken({ user, description, ttlMs }: TokenRequest): Promise<CreatedToken> {
    const secret = createTokenSecret(new SystemRandom());
    const createdAt = this.#clock.wallNow();
    const expiresAt = createdAt + ttlMs;
    const record = { hash: hashToken(secret), user, description, createdAt, expiresAt };
    return { ...(await this.change({ type: 'create-token', token: record })), secret, record };
  }

  async unprotect(): Promise<Unprotected> {
    return { pendingNodes: this.pendingNodes };
  }

  async status(): Promise<AuthStatus> {
    const { revision } = this.policy;
    const node = { authEnabled: true, tlsMode: 'require', isUnprotected: false } as const;
    return { revision, nodes: [{ name: 'n1', ...node, revision }], unreachable: this.pendingNodes };
  }
}
