// One simulated run of `mkv backup create` or `mkv restore`. It sends each call to a random node,
// over a connection that may break, and it may be killed at any time. A call that was sent can
// still reach its node afterwards.

import type { CallOptions } from '../../../src/lib/backup/api/call-options.ts';
import type { RestoreService } from '../../../src/lib/backup/api/restore-service.ts';
import type { ClusterSnapshotService } from '../../../src/lib/backup/api/snapshot-service.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { type Clock, every } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { between, chance } from '../../../src/lib/kernel/random.ts';
import { isRejection } from '../clients/rejections.ts';
import type { ActorContext } from '../simulation.ts';
import { SimulatedClock } from '../world/simulated-clock.ts';
import type { BackupServices, Endpoint, Target } from '../world/targets.ts';

export interface CommandProcessOptions extends ActorContext {
  /** False once the faults have ended. */
  readonly isFaulty: () => boolean;
  /** The command is killed as soon as it has sent this many calls, unless the faults have ended. */
  readonly killAtCall?: number | undefined;
  /** The time between the start of the first cluster and the start of this one. */
  readonly ageMs?: number;
}

/** How a command ended. */
export type Exit<Result> =
  | { readonly type: 'succeeded'; readonly result: Result }
  | { readonly type: 'failed'; readonly error: MatrixError }
  | { readonly type: 'killed' };

type Call<Result> = (services: BackupServices, options: CallOptions) => Promise<Result>;

/** Moves the simulated date into 2026, from which on the version floor grows. */
const WALL_OFFSET_MS = 3 * 365 * 86_400_000;
const LATENCY_MS_MAX = 5;
/** One in this many calls loses its connection, and reaches the node late. */
const CALLS_PER_LATE = 12;
const LATE_MS_MAX = 6_000;
/** The time until the command notices that the node's process has died. */
const RESET_MS = 200;

export class CommandProcess {
  readonly clock: SimulatedClock;
  readonly #options: CommandProcessOptions;
  readonly #killed = Promise.withResolvers<Exit<never>>();
  #calls = 0;

  readonly snapshots: ClusterSnapshotService = {
    create: (request, options) => this.#call(options, (at, o) => at.snapshots.create(request, o)),
    read: (request, options) => this.#call(options, (at, o) => at.snapshots.read(request, o)),
    renew: (id, done, options) => this.#call(options, (at, o) => at.snapshots.renew(id, done, o)),
    release: (id, options) => this.#call(options, (at, o) => at.snapshots.release(id, o)),
  };

  readonly restore: RestoreService = {
    status: (options) => this.#call(options, (at, o) => at.restore.status(o)),
    begin: (request, options) => this.#call(options, (at, o) => at.restore.begin(request, o)),
    split: (id, keys, options) => this.#call(options, (at, o) => at.restore.split(id, keys, o)),
    load: (id, bytes, options) => this.#call(options, (at, o) => at.restore.load(id, bytes, o)),
    count: (id, range, options) => this.#call(options, (at, o) => at.restore.count(id, range, o)),
    loadPolicy: (id, policy, options) =>
      this.#call(options, (at, o) => at.restore.loadPolicy(id, policy, o)),
    finish: (id, options) => this.#call(options, (at, o) => at.restore.finish(id, o)),
  };

  constructor(options: CommandProcessOptions) {
    this.#options = options;
    const wallOffsetMs = WALL_OFFSET_MS + (options.ageMs ?? 0);
    this.clock = new SimulatedClock({ scheduler: options.scheduler, wallOffsetMs });
  }

  /** Waits until the command ends or is killed. */
  run<Result>(command: Promise<Result>): Promise<Exit<Result>> {
    const ended = command.then(
      (result): Exit<Result> => ({ type: 'succeeded', result }),
      (error: unknown): Exit<Result> => {
        if (isRejection(error)) return { type: 'failed', error };
        throw error;
      },
    );
    return Promise.race([ended, this.#killed.promise]).finally(() => this.clock.kill());
  }

  #call<Result>({ deadline }: CallOptions, call: Call<Result>): Promise<Result> {
    const { world, random, isFaulty, killAtCall } = this.#options;
    this.#calls += 1;
    if (this.#calls === killAtCall && isFaulty()) this.#killed.resolve({ type: 'killed' });
    const listening = world.targets().filter((one) => one.endpoint()?.backup !== undefined);
    if (listening.length === 0) return this.#fail('No node is listening');
    const target = must(listening[random.below(listening.length)], 'The index is in range');
    const endpoint = must(target.endpoint(), 'The node is listening');
    const isLate = isFaulty() && chance(random, 1, CALLS_PER_LATE);
    const timeoutMs = deadline - this.clock.now();
    const delayMs = between(random, 1, isLate ? LATE_MS_MAX : LATENCY_MS_MAX);
    const response = this.#deliver(endpoint, { call, delayMs, timeoutMs });
    if (!isLate) return this.#receive(response, { target, process: endpoint.clock, timeoutMs });
    world.count('late call of a command');
    return this.#fail(`The connection to ${target.name} broke`);
  }

  /** Never settles if the node dies. An error that a service must not throw fails the run. */
  #deliver<Result>(
    { clock, backup }: Endpoint,
    request: { readonly call: Call<Result>; readonly delayMs: number; readonly timeoutMs: number },
  ): Promise<Result> {
    const { call, delayMs, timeoutMs } = request;
    const services = must(backup, 'The node is listening');
    const response = new Promise<Result>((resolve, reject) => {
      clock.after(delayMs, () => {
        call(services, { deadline: clock.now() + timeoutMs }).then(
          (result) => clock.soon(() => resolve(result)),
          (error: unknown) => clock.soon(() => reject(error)),
        );
      });
    });
    response.catch((error: unknown) => {
      if (!isRejection(error)) this.#options.scheduler.fail(error);
    });
    return response;
  }

  #receive<Result>(
    response: Promise<Result>,
    from: { readonly target: Target; readonly process: Clock; readonly timeoutMs: number },
  ): Promise<Result> {
    const { target, process, timeoutMs } = from;
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const timers = [
      this.clock.after(timeoutMs, () =>
        reject(new MatrixError('TIMEOUT', `${target.name} did not respond`)),
      ),
      every(this.clock, RESET_MS, () => {
        if (target.endpoint()?.clock !== process) reject(brokenConnection(`${target.name} died`));
      }),
    ];
    response.then(
      (result) => this.clock.soon(() => resolve(result)),
      (error: unknown) => this.clock.soon(() => reject(error)),
    );
    return promise.finally(() => {
      for (const timer of timers) timer.cancel();
    });
  }

  #fail(text: string): Promise<never> {
    return new Promise((_, reject) => {
      this.clock.after(LATENCY_MS_MAX, () => reject(brokenConnection(text)));
    });
  }
}

function brokenConnection(text: string): MatrixError {
  return new MatrixError('UNAVAILABLE', text, { outcome: 'unknown' });
}
