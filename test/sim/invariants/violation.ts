// The error for a state that a cluster must never reach, even briefly.

export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation';
}

export function violated(text: string): never {
  throw new InvariantViolation(text);
}
