// Remembers what the API server stored for each applied object. It may round a value, and a
// mutating webhook may change one, so an object can differ from the desired one forever. Such an
// object is up to date while it equals the response to the last apply. A restarted operator has no
// responses, so it applies the object once more, which changes nothing.

/** The last admission of each object of one resource, by kind and name. */
export type OwnerAdmissions = Map<string, string>;

export class Admissions {
  readonly #owners = new Map<string, OwnerAdmissions>();

  /** The caller must `forget` an owner that is deleted. */
  of(owner: string): OwnerAdmissions {
    const admissions = this.#owners.get(owner) ?? new Map<string, string>();
    this.#owners.set(owner, admissions);
    return admissions;
  }

  forget(owner: string): void {
    this.#owners.delete(owner);
  }
}
