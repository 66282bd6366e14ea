// A simulated administrator who gives one user after another a token, and later revokes the access
// in one of the possible ways. Each call goes to a random node, and is repeated until it succeeds.

import { type Permission, tokenId } from '../../../src/auth/policy.ts';
import type {
  PolicyChange,
  PolicyContext,
  PolicyService,
} from '../../../src/auth/policy-service.ts';
import { must } from '../../../src/kernel/assert.ts';
import { utf8 } from '../../../src/kernel/bytes.ts';
import { sleep } from '../../../src/kernel/clock.ts';
import { between } from '../../../src/kernel/random.ts';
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

type Call<Result> = (service: PolicyService, context: PolicyContext) => Promise<Result>;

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
    const { secret, record, pendingNodes } = await this.#repeat((service, context) =>
      service.createToken({ user: name, description: '', ttlMs: TOKEN_TTL_MS }, context),
    );
    const grant = new Grant(name, { atMs: scheduler.now(), pendingNodes });
    let endMs = Number.POSITIVE_INFINITY;
    const isOver = (): boolean => scheduler.now() > endMs;
    for (const { name: node } of world.targets()) {
      const holder = holdToken({ ...this.#context, node, token: secret, grant, isOver });
      this.#holders.push(holder.catch((error: unknown) => scheduler.fail(error)));
    }
    await sleep(clock, between(random, 1, ACCESS_MS_MAX));
    grant.revoking();
    const revocation = this.#pick<PolicyChange>([
      { type: 'delete-token', id: tokenId(record) },
      { type: 'delete-user', name },
      { type: 'delete-role', name },
      { type: 'revoke-roles', user },
      { type: 'revoke-permissions', role },
    ]);
    grant.revoked(await this.#change(revocation));
    endMs = scheduler.now() + STALE_MS_MAX + AFTERMATH_MS;
  }

  async #change(change: PolicyChange): Promise<Acknowledgement> {
    const { scheduler, world } = this.#context;
    const everyNode = world.targets().map(({ name }) => name);
    const { pendingNodes } = await this.#repeat((service, context) =>
      service.change(change, context).catch((error: unknown) => {
        if (!isRejection(error) || error.code !== 'NOT_FOUND') throw error;
        // An earlier attempt has revoked it, but no node has confirmed that.
        return { pendingNodes: everyNode };
      }),
    );
    scheduler.record(`administrator: ${change.type}, pending on [${pendingNodes.join(' ')}]`);
    return { atMs: scheduler.now(), pendingNodes };
  }

  async #repeat<Result>(call: Call<Result>): Promise<Result> {
    for (;;) {
      const result = await this.#attempt(call);
      if (result !== undefined) return result;
      await sleep(this.#context.clock, RETRY_MS);
    }
  }

  async #attempt<Result>(call: Call<Result>): Promise<Result | undefined> {
    const { clock, world } = this.#context;
    const endpoint = this.#pick(world.targets()).endpoint();
    if (endpoint?.policy === undefined) return undefined;
    const deadline = endpoint.clock.now() + CALL_MS;
    const response = call(endpoint.policy, { deadline }).catch((error: unknown) => {
      if (!isRejection(error)) throw error;
      return undefined;
    });
    return Promise.race([response, sleep(clock, CALL_MS + PATIENCE_MS).then(() => undefined)]);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return must(items[this.#context.random.below(items.length)], 'The index is in range');
  }
}
