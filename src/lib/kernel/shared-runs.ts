// Runs work for many callers, one run at a time. A caller never joins the run in progress, which
// may have missed the change that the caller wants to see. It shares the next one instead.

export class SharedRuns<Result> {
  readonly #work: () => Promise<Result>;
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<Result> | undefined;

  constructor(work: () => Promise<Result>) {
    this.#work = work;
  }

  /** True if callers wait for a run that has not started. */
  get hasNext(): boolean {
    return this.#next !== undefined;
  }

  /** Settles like a run that starts after this call. */
  run(): Promise<Result> {
    this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      const result = this.#work();
      this.#running = result.catch(() => {});
      return result;
    });
    return this.#next;
  }
}
