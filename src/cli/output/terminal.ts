// Where `mkv` reads and writes, as a port: the process's streams in main.ts, strings in tests.

export interface Output {
  /** Results: what a script would read. */
  out(data: string | Uint8Array): void;
  /** Words about the work: what a script would throw away. */
  note(line: string): void;
  /**
   * Waits until all results are written. Returns the error if a write failed; later results are
   * discarded then.
   */
  flush(): Promise<Error | undefined>;
  /** For a command that serves others: from now on, output is dropped rather than waited for. */
  neverBlock(): void;
}

export interface Terminal extends Output {
  /** All of standard input. */
  readInput(): Promise<Uint8Array>;
  /** A person looks at the results. */
  readonly isInteractive: boolean;
  /** Emphasis, where the terminal can show it. */
  strong(text: string): string;
}

export type Environment = Readonly<Record<string, string | undefined>>;
