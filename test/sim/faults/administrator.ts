// A simulated administrator that transfers leaderships, splits shards and drains stores at
// arbitrary times, through any node, without checking whether that is safe. Rejections are
// expected.

import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { type Clock, sleep } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import type { CallContext } from '../../../src/node/core/routing/call-context.ts';
import type { AdminService } from '../../../src/node/features/admin/admin-service.ts';
import { isRejection } from '../clients/rejections.ts';
import { keyNamed } from '../clients/simulated-client.ts';
import type { Target } from '../world/targets.ts';

/** The actions that the administrator performs in a run. */
export interface Errands {
  readonly transfers: boolean;
  readonly drains: boolean;
  /** Splits at the workload's keys and between them, if it has this many keys. */
  readonly splitsAmongKeys?: number;
  /** The longest pause between two actions. */
  readonly pauseMsMax?: number;
}

export interface AdministratorOptions {
  readonly random: Random;
  readonly clock: Clock;
  readonly targets: readonly Target[];
  readonly errands: Errands;
  readonly record: (line: string) => void;
  readonly onBug: (error: unknown) => void;
}

const PAUSE_MS_MAX = 1_500;
const CALL_MS = 2_000;
/** The administrator stops waiting for a response this long after the deadline. */
const PATIENCE_MS = 500;

export class Administrator {
  readonly #options: AdministratorOptions;
  readonly #drained = new Set<number>();
  #isLeaving = false;
  #isDone = false;

  constructor(options: AdministratorOptions) {
    this.#options = options;
  }

  start(): void {
    this.#run().catch((error: unknown) => this.#options.onBug(error));
  }

  /** From now on, the administrator only cancels its drains. */
  leave(): void {
    this.#isLeaving = true;
  }

  isDone(): boolean {
    return this.#isDone;
  }

  async #run(): Promise<void> {
    const { clock, random, errands } = this.#options;
    while (!this.#isLeaving || this.#drained.size > 0) {
      await sleep(clock, between(random, 1, errands.pauseMsMax ?? PAUSE_MS_MAX));
      if (this.#isLeaving)
        await this.#try('cancel', (admin, context) => this.#cancelDrains(admin, context));
      else if (errands.splitsAmongKeys !== undefined && chance(random, 1, 2))
        await this.#try('split', (...call) => this.#split(...call));
      else if (errands.transfers && chance(random, 2, 3)) await this.#try('transfer', transfer);
      else if (errands.drains) await this.#try('drain', (...call) => this.#drain(...call));
    }
    this.#isDone = true;
  }

  async #split(admin: AdminService, context: CallContext, random: Random): Promise<void> {
    const key = keyNamed(random.below(this.#options.errands.splitsAmongKeys ?? 1));
    await admin.split(utf8(chance(random, 1, 2) ? key : `${key}+`), context);
  }

  /** Drains one store at a time. */
  async #drain(admin: AdminService, context: CallContext, random: Random): Promise<void> {
    if (this.#drained.size > 0) {
      await this.#cancelDrains(admin, context);
      return;
    }
    const { id } = pick(await admin.stores(context), random);
    // The drain may take effect regardless of the response.
    this.#drained.add(id);
    await admin.drain(id, context);
  }

  /** A non-retryable rejection means that the store is already removed. */
  async #cancelDrains(admin: AdminService, context: CallContext): Promise<void> {
    for (const id of this.#drained) {
      try {
        await admin.cancelDrain(id, context);
      } catch (error) {
        if (!(error instanceof MatrixError) || error.retry !== 'no') throw error;
      }
      this.#drained.delete(id);
    }
  }

  /** Gives up on a node that does not respond, as a person would. */
  async #try(
    name: string,
    work: (admin: AdminService, context: CallContext, random: Random) => Promise<void>,
  ): Promise<void> {
    const { random, clock, targets, record } = this.#options;
    const target = pick(targets, random);
    const endpoint = target.endpoint();
    if (endpoint?.admin === undefined) return;
    const context = { deadline: endpoint.clock.now() + CALL_MS };
    const answer = work(endpoint.admin, context, random).then(
      () => 'done',
      (error: unknown) => {
        if (isRejection(error)) return error.text;
        throw error;
      },
    );
    const silence = sleep(clock, CALL_MS + PATIENCE_MS).then(() => 'no answer');
    record(`administrator at ${target.name}: ${name}: ${await Promise.race([answer, silence])}`);
  }
}

async function transfer(admin: AdminService, context: CallContext, random: Random): Promise<void> {
  const shards = await admin.shards({ isLocal: chance(random, 1, 2) }, context);
  const shard = pick(shards, random);
  const { storeId } = pick(shard.replicas, random);
  await admin.transferLeader({ shardId: shard.id, storeId }, context);
}

/** Throws an ordinary rejection if the list is empty. */
function pick<Thing>(things: readonly Thing[], random: Random): Thing {
  if (things.length === 0) throw new MatrixError('NOT_FOUND', 'There is nothing to choose from');
  return must(things[random.below(things.length)], 'The index is in range');
}
