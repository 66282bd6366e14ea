// The failure to use a stored object. Its message names the object.

import { MatrixError } from '../kernel/errors.ts';

const CODES = {
  corrupt: 'PRECONDITION_FAILED',
  missing: 'NOT_FOUND',
  'newer-format': 'UNSUPPORTED',
  'key-required': 'INVALID_ARGUMENT',
  'wrong-key': 'INVALID_ARGUMENT',
  'not-encrypted': 'INVALID_ARGUMENT',
} as const;

export class BackupError extends MatrixError {
  readonly reason: keyof typeof CODES;
  /** The name of the object, relative to the location. */
  readonly object: string;

  constructor(text: string, { reason, object }: Pick<BackupError, 'reason' | 'object'>) {
    super(CODES[reason], text);
    this.reason = reason;
    this.object = object;
  }
}

export function corruptObject(object: string, problem: string): BackupError {
  return new BackupError(`Object ${object} is corrupt: ${problem}`, { reason: 'corrupt', object });
}

export function missingObject(object: string): BackupError {
  return new BackupError(`Object ${object} is missing`, { reason: 'missing', object });
}

/** A `catch` handler that adds the user's next step to a BackupError. */
export function withAdvice(advice: string): (error: unknown) => never {
  return (error) => {
    throw error instanceof BackupError ? new BackupError(`${error.text}. ${advice}`, error) : error;
  };
}

/** Returns a BackupError as a value, for callers that continue without the object. */
export function asResult(error: unknown): BackupError {
  if (error instanceof BackupError) return error;
  throw error;
}
