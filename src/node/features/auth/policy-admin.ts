// Serves administrators' requests about the policy. It commits a change in Prophet, and then makes
// every node load it, so that a new token works and a revoked one fails when the call returns.

import type { AuthStatus, ChangeResult, Unprotected } from '../../../lib/api/admin/auth.ts';
import type { Policy } from '../../../lib/auth/policy.ts';
import { checkChange } from '../../../lib/auth/policy-limits.ts';
import type {
  CreatedToken,
  PolicyChange,
  PolicyContext,
  PolicyService,
  TokenRequest,
} from '../../../lib/auth/policy-service.ts';
import { createTokenSecret, hashToken } from '../../../lib/auth/token-secret.ts';
import { readPolicy, readRevision } from '../../access/read-policy.ts';
import { ignoreCallFailure, REPORT_TIMEOUT_MS } from '../../core/routing/fan-out.ts';
import type { ProphetService } from '../../prophet/client/prophet-calls.ts';
import { failWithoutQuorum, type MajorityWatch } from '../admin/prophet-majority.ts';
import type { AuthReports } from './auth-reports.ts';
import { PolicyWriter, type PolicyWriterOptions } from './policy-writer.ts';
import type { ProtectionChanges } from './protection-changes.ts';

export interface PolicyAdminOptions extends PolicyWriterOptions, MajorityWatch {
  readonly prophet: ProphetService;
  readonly reports: AuthReports;
  readonly protection: Pick<ProtectionChanges, 'isSet' | 'clear'>;
}

/** How long a change waits for the nodes to load it. */
const LOAD_TIMEOUT_MS = 1500;
/** The wait for other nodes ends this long before the deadline, so that the response is in time. */
const RESPONSE_MARGIN_MS = 100;

export class PolicyAdmin implements PolicyService {
  readonly #options: PolicyAdminOptions;
  readonly #writer: PolicyWriter;
  /** The result of the last read, which Prophet need not send again. */
  #known: Policy | undefined;

  constructor(options: PolicyAdminOptions) {
    this.#options = options;
    this.#writer = new PolicyWriter(options);
  }

  async read({ deadline }: PolicyContext): Promise<Policy> {
    const read = readPolicy(this.#options.prophet, { known: this.#known, deadline });
    const policy = await failWithoutQuorum(read, this.#options);
    this.#known = policy;
    return policy;
  }

  async change(change: PolicyChange, context: PolicyContext): Promise<ChangeResult> {
    checkChange(change);
    const { revision, nodes } = await this.#writer.commit(change, context);
    const query = { minRevision: revision, deadline: this.#deadline(LOAD_TIMEOUT_MS, context) };
    const { nodes: reports, unreachable } = await this.#options.reports.collect(nodes, query);
    const behind = reports.filter((node) => node.authEnabled && (node.revision ?? 0) < revision);
    return { revision, pendingNodes: [...behind.map(({ name }) => name), ...unreachable].sort() };
  }

  async createToken(request: TokenRequest, context: PolicyContext): Promise<CreatedToken> {
    const { clock, random } = this.#options;
    const { user, description, ttlMs } = request;
    const secret = createTokenSecret(random);
    const createdAt = Math.floor(clock.wallNow());
    const expiresAt = createdAt + ttlMs;
    const record = { hash: hashToken(secret), user, description, createdAt, expiresAt };
    const result = await this.change({ type: 'create-token', token: record }, context);
    return { ...result, secret, record };
  }

  async status(context: PolicyContext): Promise<AuthStatus> {
    const { prophet, addressBook, reports, protection } = this.#options;
    const deadline = this.#deadline(REPORT_TIMEOUT_MS, context);
    const nodes = [...addressBook.members, ...addressBook.stores];
    const [revision, collected] = await Promise.all([
      readRevision(prophet, deadline).catch(ignoreCallFailure),
      reports.collect(nodes, { minRevision: 0, deadline }),
    ]);
    return { revision, ...collected, ...(protection.isSet && { protected: true }) };
  }

  unprotect(): Promise<Unprotected> {
    return this.#options.protection.clear();
  }

  #deadline(timeoutMs: number, { deadline }: PolicyContext): number {
    return Math.min(this.#options.clock.now() + timeoutMs, deadline - RESPONSE_MARGIN_MS);
  }
}
