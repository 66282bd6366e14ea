// A fault in the input of an import. Its message never quotes a value, which may be a secret.

export class InputError extends Error {
  override readonly name = 'InputError';
  /** False if the fault concerns the input as a whole, rather than the next line or entry. */
  readonly isInEntry: boolean;

  /** `problem` completes a sentence: "Line 7 is invalid: ...". */
  constructor(problem: string, { isInEntry = true }: { readonly isInEntry?: boolean } = {}) {
    super(problem);
    this.isInEntry = isInEntry;
  }
}
