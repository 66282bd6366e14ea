// The interface for the input and output of `mkv`: the process streams in main.ts, strings in
// tests.

import type { Readable } from 'node:stream';

export interface Output {
  /** Writes results to standard output. */
  out(data: string | Uint8Array): void;
  /** Writes a diagnostic line to standard error. */
  note(line: string): void;
  /**
   * Waits until all results are written. Returns the error if a write failed; later results are
   * discarded then.
   */
  flush(): Promise<Error | undefined>;
  /** For long-running commands: from now on, output that would block is dropped. */
  neverBlock(): void;
}

export interface Terminal extends Output {
  /** Standard input, as bytes. */
  input(): Readable;
  /** Whether standard output is a terminal. */
  readonly isInteractive: boolean;
  /** Standard error, if it is a terminal that can redraw a line. */
  readonly progressStream?: NodeJS.WritableStream | undefined;
  /** Makes the text bold if the terminal supports it. */
  strong(text: string): string;
}

export type Environment = Readonly<Record<string, string | undefined>>;
