// A first-in, first-out lock for many readers or one writer. A waiting writer blocks new readers,
// so neither side starves.

interface Waiter {
  readonly isWriter: boolean;
  readonly admit: () => void;
}

export class ReadWriteLock {
  readonly #waiting = new Set<Waiter>();
  #holders = 0;
  #isHeldByWriter = false;

  read<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#hold(false, work);
  }

  write<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#hold(true, work);
  }

  async #hold<Result>(isWriter: boolean, work: () => Promise<Result>): Promise<Result> {
    if (this.#waiting.size > 0 || !this.#tryAcquire(isWriter)) {
      await new Promise<void>((admit) => this.#waiting.add({ isWriter, admit }));
    }
    try {
      return await work();
    } finally {
      this.#release();
    }
  }

  #tryAcquire(isWriter: boolean): boolean {
    if (this.#holders > 0 && (isWriter || this.#isHeldByWriter)) return false;
    this.#holders += 1;
    this.#isHeldByWriter = isWriter;
    return true;
  }

  #release(): void {
    this.#holders -= 1;
    for (const waiter of this.#waiting) {
      if (!this.#tryAcquire(waiter.isWriter)) return;
      this.#waiting.delete(waiter);
      waiter.admit();
    }
  }
}
