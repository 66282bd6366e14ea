// Runs jobs in rounds, so that the work done does not depend on the speed of the machine.

export interface Job {
  readonly name: string;
  readonly run: (round: number) => Promise<unknown>;
}

export interface JobCounts {
  readonly name: string;
  succeeded: number;
  failed: number;
  lastError: string;
}

export class Load {
  readonly #jobs: ReadonlyMap<Job, JobCounts>;
  #rounds = 0;

  constructor(jobs: readonly Job[]) {
    this.#jobs = new Map(
      jobs.map((job) => [job, { name: job.name, succeeded: 0, failed: 0, lastError: '' }]),
    );
  }

  get rounds(): number {
    return this.#rounds;
  }

  get counts(): readonly JobCounts[] {
    return [...this.#jobs.values()];
  }

  /** A round runs all jobs at once. No call is in flight when this resolves. */
  async run(rounds: number): Promise<void> {
    for (const end = this.#rounds + rounds; this.#rounds < end; this.#rounds += 1)
      await Promise.all(Array.from(this.#jobs, ([job, counts]) => this.#runJob(job, counts)));
  }

  async #runJob({ run }: Job, counts: JobCounts): Promise<void> {
    try {
      await run(this.#rounds);
      counts.succeeded += 1;
    } catch (error) {
      counts.failed += 1;
      counts.lastError = String(error);
    }
  }
}

/** Makes `count` calls at once. Their numbers continue from round to round, and wrap at `keys`. */
export function overKeys(
  { count, keys }: { readonly count: number; readonly keys: number },
  call: (number: number) => Promise<unknown>,
): Job['run'] {
  return (round) =>
    Promise.all(Array.from({ length: count }, (_, at) => call((round * count + at) % keys)));
}
