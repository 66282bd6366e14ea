// Counts a large message against the budget while it arrives on a client stream, and rejects the
// operations that were discarded without being buffered.

import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { DiscardedField, HeldMemory, Intake } from '../../../lib/wire/streams/link.ts';
import type { Account, Allocation } from '../admission.ts';

/** The field number of `OperateRequest.operations`. */
const OPERATIONS_FIELD = 2;

export interface StreamIntakeOptions {
  /** Called for each message, because the account changes when the stream authenticates. */
  readonly account: () => Account;
  readonly messageBytesMax: number;
  readonly tooLarge: () => MatrixError;
  readonly reject: (operationId: number, error: MatrixError) => void;
}

export class StreamIntake implements Intake {
  readonly #options: StreamIntakeOptions;
  #allocation: Allocation | undefined;
  /** Why `reserve` last returned false. */
  #rejection: MatrixError | undefined;

  constructor(options: StreamIntakeOptions) {
    this.#options = options;
  }

  reserve(bytes: number): boolean {
    const { account, messageBytesMax, tooLarge } = this.#options;
    if (bytes > messageBytesMax) {
      this.#rejection = tooLarge();
      return false;
    }
    try {
      this.#allocation = account().enter(bytes);
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      this.#rejection = error;
      return false;
    }
    this.#allocation.expectMore();
    return true;
  }

  onProgress(isComplete: boolean): void {
    // Each operation of a complete message is admitted separately.
    if (isComplete) this.release();
    else this.#allocation?.expectMore();
  }

  onDiscarded({ field, firstNumber }: DiscardedField): void {
    if (field !== OPERATIONS_FIELD || this.#rejection === undefined) return;
    this.#options.reject(firstNumber, this.#rejection);
  }

  allocate(bytes: number): HeldMemory {
    return this.#options.account().allocate(bytes);
  }

  release(): void {
    this.#allocation?.release();
    this.#allocation = undefined;
  }
}
