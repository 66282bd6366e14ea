// Replaces `lib/kernel/assert.ts` for a node with a planted bug. A failed `assert` would end the
// run before the mutant's check could show that it detects the bug too. It is therefore only
// noted, unless it is that check.

export const { AssertionError, assertSafeInteger, must, unreachable } = await import(
  '../../../src/lib/kernel/assert.ts'
);

let fatal: RegExp | undefined;
let first: string | undefined;

export function assert(condition: boolean, message: string | (() => string)): void {
  if (condition) return;
  const text = typeof message === 'string' ? message : message();
  first ??= text;
  if (fatal?.test(text) === true) throw new AssertionError(text);
}

/** Call before each run. An assertion whose message matches `check` still throws. */
export function startNoting(check: RegExp): void {
  fatal = check;
  first = undefined;
}

/** The message of the run's first failed assertion, which would have stopped a real node. */
export function firstAssertion(): string | undefined {
  return first;
}
