// A simulated administrator that adds, removes and replaces Prophet members at arbitrary times,
// through any node, and occasionally destroys a member's disk. It retries each request until it
// gets a result.

import { must } from '../../../src/lib/kernel/assert.ts';
import { type Clock, sleep } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import type { CallContext } from '../../../src/node/core/routing/call-context.ts';
import type {
  AdminService,
  MemberChange,
  MemberView,
} from '../../../src/node/features/admin/admin-service.ts';
import { isRejection } from '../clients/rejections.ts';
import type { Deployment } from '../world/deployment.ts';
import type { World } from '../world/world.ts';

export interface MemberAdministratorOptions {
  readonly random: Random;
  readonly clock: Clock;
  readonly world: World;
  readonly deployment: Deployment;
  readonly record: (line: string) => void;
  readonly onBug: (error: unknown) => void;
}

const PAUSE_MS_MAX = 1_500;
const RETRY_MS = 300;
const CALL_MS = 1_500;
const DOWN_MS_MAX = 3_000;

export class MemberAdministrator {
  readonly #options: MemberAdministratorOptions;
  /** Whether `--initial-prophet` is kept up to date, or always lists the founders. */
  readonly #updatesList: boolean;
  #isLeaving = false;
  #isDone = false;

  constructor(options: MemberAdministratorOptions) {
    this.#options = options;
    this.#updatesList = chance(options.random, 1, 2);
  }

  start(): void {
    this.#run().catch((error: unknown) => this.#options.onBug(error));
  }

  /** From now on, the administrator only finishes the work it has started. */
  leave(): void {
    this.#isLeaving = true;
  }

  isDone(): boolean {
    return this.#isDone;
  }

  async #run(): Promise<void> {
    const { clock, random, deployment } = this.#options;
    while (!this.#isLeaving) {
      const members = await this.#members();
      // A node has responded, so the cluster exists.
      deployment.isJoining = true;
      if (!this.#isLeaving) await this.#act(members);
      await sleep(clock, between(random, 1, PAUSE_MS_MAX));
    }
    this.#isDone = true;
  }

  async #act(members: readonly MemberView[]): Promise<void> {
    const { random, deployment } = this.#options;
    const staying = members.filter(({ state }) => state !== 'leaving');
    const member = this.#pick(staying);
    const outside = deployment.candidates.filter((name) => !staying.some((m) => m.name === name));
    const { name, id } = member;
    const isStable = members.every(({ state, isCaughtUp }) => state === 'voter' && isCaughtUp);
    // The only listed founder is the one that could start a second cluster.
    const victim = members.find((other) => other.name === deployment.listed.join()) ?? member;
    if (isStable && members.length >= 3 && chance(random, 2, 3)) await this.#destroy(victim);
    else if (member.isUp === false && chance(random, 1, 2)) {
      await this.#change({ action: 'replace', name, id });
    } else if (outside.length > 0 && (staying.length === 1 || chance(random, 3, 5))) {
      const added = this.#pick(outside);
      await this.#change({ action: 'add', name: added, address: added, isForced: true });
    } else await this.#change({ action: 'remove', name, id });
  }

  /** Nothing else changes until the member is replaced: a second loss could cost the majority. */
  async #destroy({ name, id }: MemberView): Promise<void> {
    const { random, clock, world } = this.#options;
    const downMs = between(random, 1, DOWN_MS_MAX);
    const isWiped = chance(random, 3, 4);
    const isDestroyed = isWiped
      ? await world.harm({ type: 'wipe', node: name, downMs })
      : await world.harm({ type: 'flip-bit', node: name, records: ['prophet'] });
    if (!isDestroyed) return;
    // Corruption is found at the next start.
    world.restart(name, downMs);
    while (!(await this.#change({ action: 'replace', name, id }))) await sleep(clock, RETRY_MS);
    while ((await this.#members()).some((other) => other.id === id)) await sleep(clock, RETRY_MS);
    if (isWiped && chance(random, 1, 2)) await this.#startOnOldDisk(name);
  }

  /** Temporarily runs the node on its old disk, after the new disk has become the member. */
  async #startOnOldDisk(name: string): Promise<void> {
    const { random, clock, world } = this.#options;
    const isPending = (member: MemberView): boolean => member.state === 'pending';
    while ((await this.#members()).some(isPending)) await sleep(clock, RETRY_MS);
    if (this.#isLeaving || !world.exchangeDisk(name)) return;
    world.count('old-member-disk');
    await sleep(clock, between(random, 1, DOWN_MS_MAX));
    world.exchangeDisk(name);
  }

  /** False if Prophet rejects it. */
  async #change(change: MemberChange): Promise<boolean> {
    const { deployment, record } = this.#options;
    const rejection = await this.#ask((admin, context) =>
      admin.changeMember(change, context).then(
        () => '',
        (error: unknown) => {
          if (error instanceof MatrixError && error.code === 'PRECONDITION_FAILED')
            return error.text;
          throw error;
        },
      ),
    );
    record(`member administrator: ${change.action} ${change.name}: ${rejection || 'accepted'}`);
    if (rejection !== '') return false;
    this.#options.world.count(`${change.action}-member`);
    if (!this.#updatesList) return true;
    const members = await this.#members();
    deployment.listed = members.filter(({ state }) => state !== 'leaving').map(({ name }) => name);
    return true;
  }

  #members(): Promise<readonly MemberView[]> {
    return this.#ask(async (admin, context) => (await admin.cluster(context)).prophet.members);
  }

  /** Tries random nodes until one returns a result. */
  async #ask<Result>(
    call: (admin: AdminService, context: CallContext) => Promise<Result>,
  ): Promise<Result> {
    const { clock, world } = this.#options;
    for (;;) {
      const endpoint = this.#pick(world.targets()).endpoint();
      if (endpoint?.admin !== undefined) {
        const response = call(endpoint.admin, { deadline: endpoint.clock.now() + CALL_MS }).then(
          (result) => ({ result }),
          (error: unknown) => {
            if (!isRejection(error)) throw error;
          },
        );
        const outcome = await Promise.race([response, sleep(clock, CALL_MS + RETRY_MS)]);
        if (outcome !== undefined) return outcome.result;
      }
      await sleep(clock, RETRY_MS);
    }
  }

  #pick<Thing>(things: readonly Thing[]): Thing {
    return must(things[this.#options.random.below(things.length)], 'There is one to choose');
  }
}
