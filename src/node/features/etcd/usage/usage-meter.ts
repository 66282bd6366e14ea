// Counts what each keyspace uses of this node.

export class UsageMeter {
  readonly #threadMs = new Map<string, number>();

  /** For work outside the state machine, whose time the replica measures itself. */
  addThreadTime(keyspace: string, ms: number): void {
    this.#threadMs.set(keyspace, (this.#threadMs.get(keyspace) ?? 0) + ms);
  }
}
