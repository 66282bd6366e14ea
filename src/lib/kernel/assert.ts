// Assertions stay enabled in production. A violated invariant terminates the process, because
// continuing could turn a bug into wrong data. Never assert on input from a peer, a client or the
// disk: validate it at the boundary and return an error.

/** A violated invariant, which is a bug in MatrixKV. Only `main.ts` and the simulator catch it. */
export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

/** Pass a function if the message is formatted, because formatting costs more than the check. */
type Message = string | (() => string);

/** Throws AssertionError if `condition` is false. Include the relevant values in the message. */
export function assert(condition: boolean, message: Message): asserts condition {
  if (!condition) throw new AssertionError(textOf(message));
}

/** Every number that is stored or sent must be a non-negative safe integer. */
export function assertSafeInteger(value: number): void {
  if (Number.isSafeInteger(value) && value >= 0) return;
  throw new AssertionError(`Expected a non-negative safe integer, got ${value}`);
}

/** Unwraps a value that an invariant guarantees to be defined. */
export function must<T>(value: T | undefined, message: Message): T {
  if (value === undefined) throw new AssertionError(textOf(message));
  return value;
}

function textOf(message: Message): string {
  return typeof message === 'string' ? message : message();
}

/** Ends a switch over a closed union. The compiler proves that it is never reached. */
export function unreachable(value: never): never {
  throw new AssertionError(`Unreachable case: ${JSON.stringify(value)}`);
}
