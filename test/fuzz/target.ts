// A fuzz target passes untrusted input to a component and checks its behaviour.

import type { Arbitrary } from 'fast-check';

export interface Target<Input = unknown> {
  /** The name that `--only` selects. */
  readonly name: string;
  readonly input: Arbitrary<Input>;
  /** The number of inputs per round, which is higher for cheap targets. */
  readonly runs: number;
  /** Prepares a round. The trial's `close` releases whatever this opens. */
  open(): Promise<Trial<Input>> | Trial<Input>;
  /** Formats an input so that it can be reused elsewhere. */
  show(input: Input): string;
}

export interface Trial<Input> {
  /** Throws with the reason if the component mishandles the input. */
  take(input: Input): Promise<void> | void;
  close?(): Promise<void>;
}

/** Erases the input type, so that all targets fit into one list. */
export function target<Input>(of: Target<Input>): Target {
  return of as unknown as Target;
}
