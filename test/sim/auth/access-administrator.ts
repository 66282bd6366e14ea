// A simulated administrator who gives one user after another a token, and later revokes the access
// in one of the possible ways. Each call goes to a random node, and is repeated until it succeeds.

import { type Permission, tokenId } from '../../../src/lib/auth/policy.ts';
import type {
  PolicyChange,
  PolicyContext,
  PolicyService,
} from '../../../src/lib/auth/policy-service.ts';
import { hashToken } from '../../../src/lib/auth/token-secret.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between } from '../../../src/lib/kernel/random.ts';
import type { AdminService } from '../../../src/node/features/admin/admin-service.ts';
import { isRejection } from '../clients/rejections.ts';
import type { Actor, ActorContext } from '../simulation.ts';
import { type Acknowledgement, Grant, STALE_MS_MAX } from './grant.ts';
import { holdToken, prefixOf } from './token-holder.ts';

const CALL_MS = 3_000;
/** The administrator stops waiting for a response this long after the deadline. */
const PATIENCE_MS = 500;
const RETRY_MS = 100;
const ACCESS_MS_MAX = 3_000;
/** Users keep trying for this long after the last node must have stopped serving them. */
const AFTERMATH_MS = 2_000;
/** Longer than any error of a wall clock. */
const TOKEN_TTL_MS = 365 * 86_400_000;

type Services = { readonly policy: PolicyService; readonly admin: AdminService };
type Call<Result> = (services: Services, context: PolicyContext) => Promise<Result>;

export class AccessAdministrator implements Actor {
  readonly #context: ActorContext;
  readonly #holders: Promise<unknown>[] = [];
  #isLeaving = false;
  #isDone = false;

  constructor(context: ActorContext) {
    this.#context = context;
  }

  start(): void {
    this.#run().catch((error: unknown) => this.#context.scheduler.fail(error));
  }

  /** The current user is the last one. */
  leave(): void {
    this.#isLeaving = true;
  }

  isDone(): boolean {
    return this.#isDone;
  }

  async #run(): Promise<void> {
    for (let number = 1; !this.#isLeaving; number += 1) await this.#serve(`user-${number}`);
    await Promise.all(this.#holders);
    this.#isDone = true;
  }

  async #serve(name: string): Promise<void> {
    const { clock, random, scheduler, world } = this.#context;
    const prefix = utf8(prefixOf(name));
    const permissions: readonly Permission[] = [
      { type: 'read', prefix },
      { type: 'write', prefix },
    ];
    const [role, user] = [
      { name, permissions },
      { name, roles: [name] },
    ];
    await this.#change({ type: 'grant-permissions', role });
    await this.#change({ type: 'grant-roles', user });
    let token = '';
    const granted = await this.#acknowledged(async () => {
      const { secret, pendingNodes } = await this.#repeat(({ policy }, context) =>
        policy.createToken({ user: name, description: '', ttlMs: TOKEN_TTL_MS }, context),
      );
      token = secret;
      return pendingNodes;
    });
    const grant = new Grant(name, granted);
    let endMs = Number.POSITIVE_INFINITY;
    const isOver = (): boolean => scheduler.now() > endMs;
    for (const { name: node } of world.targets()) {
      const holder = holdToken({ ...this.#context, node, token, grant, isOver });
      this.#holders.push(holder.catch((error: unknown) => scheduler.fail(error)));
    }
    await sleep(clock, between(random, 1, ACCESS_MS_MAX));
    grant.revoking();
    const revocation = this.#pick<PolicyChange>([
      { type: 'delete-token', id: tokenId({ hash: hashToken(token) }) },
      { type: 'delete-user', name },
      { type: 'delete-role', name },
      { type: 'revoke-roles', user },
      { type: 'revoke-permissions', role },
    ]);
    grant.revoked(await this.#acknowledged(() => this.#change(revocation)));
    endMs = scheduler.now() + STALE_MS_MAX + AFTERMATH_MS;
  }

  /** Resolves with the nodes that have not confirmed the change. */
  async #change(change: PolicyChange): Promise<readonly string[]> {
    const { scheduler } = this.#context;
    const { pendingNodes } = await this.#repeat(({ policy }, context) =>
      policy.change(change, context).catch((error: unknown) => {
        if (!isRejection(error) || error.code !== 'NOT_FOUND') throw error;
        // An earlier attempt has revoked it, but no node has confirmed that.
        return { pendingNodes: this.#allNodes() };
      }),
    );
    scheduler.record(
      `access administrator: ${change.type}, pending on [${pendingNodes.join(' ')}]`,
    );
    return pendingNodes;
  }

  /**
   * Makes a change. The cluster cannot ask a node that it does not list, such as a removed store or
   * member that is still running, so such a node counts as pending too.
   */
  async #acknowledged(change: () => Promise<readonly string[]>): Promise<Acknowledgement> {
    const before = await this.#listedNodes();
    const pending = await change();
    const atMs = this.#context.scheduler.now();
    const after = await this.#listedNodes();
    const isConfirmed = (node: string): boolean =>
      !pending.includes(node) && before.includes(node) && after.includes(node);
    return { atMs, pendingNodes: this.#allNodes().filter((node) => !isConfirmed(node)) };
  }

  #listedNodes(): Promise<readonly string[]> {
    return this.#repeat(async ({ admin }, context) => {
      const [{ prophet }, stores] = await Promise.all([
        admin.cluster(context),
        admin.stores(context),
      ]);
      const present = stores.filter(({ state }) => state !== 'removed');
      return [...prophet.members, ...present].map(({ name }) => name);
    });
  }

  #allNodes(): readonly string[] {
    return this.#context.world.targets().map(({ name }) => name);
  }

  async #repeat<Result>(call: Call<Result>): Promise<Result> {
    for (;;) {
      const result = await this.#attempt(call);
      if (result !== undefined) return result;
      await sleep(this.#context.clock, RETRY_MS);
    }
  }

  async #attempt<Result>(call: Call<Result>): Promise<Result | undefined> {
    const { clock, scheduler, world } = this.#context;
    const endpoint = this.#pick(world.targets()).endpoint();
    if (endpoint?.policy === undefined || endpoint.admin === undefined) return undefined;
    const { policy, admin } = endpoint;
    const deadline = endpoint.clock.now() + CALL_MS;
    const response = call({ policy, admin }, { deadline }).catch((error: unknown) => {
      if (!isRejection(error)) throw error;
      scheduler.record(`access administrator: ${error.text}`);
      return undefined;
    });
    return Promise.race([response, sleep(clock, CALL_MS + PATIENCE_MS).then(() => undefined)]);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return must(items[this.#context.random.below(items.length)], 'The index is in range');
  }
}
