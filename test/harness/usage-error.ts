// Usage errors of the test and benchmark commands.

/** Printed to the user without a stack trace. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** Converts any error of `parse` into a `UsageError`. */
export function orUsageError<Parsed>(parse: () => Parsed): Parsed {
  try {
    return parse();
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}

/** Parses the value of an integer option. */
export function readNumber(
  name: string,
  text: string,
  { min, max }: { readonly min: number; readonly max: number },
): number {
  const number = Number(text);
  if (/^\d+$/.test(text) && number >= min && number <= max) return number;
  throw new UsageError(`--${name} ${text} is not an integer from ${min} to ${max}`);
}
