// Decodes the text files that users supply. They must be UTF-8, and may have a byte-order mark.

/** Decodes a file in pieces. Throws an Error that tells the user what to do. */
export class FileText {
  readonly #decoder = new TextDecoder('utf-8', { fatal: true });

  /** Holds back an incomplete character, unless this is the last piece. */
  decode(bytes: Uint8Array, { isLast }: { readonly isLast: boolean }): string {
    try {
      return this.#decoder.decode(bytes, { stream: !isLast });
    } catch (cause) {
      throw new Error('it is not valid UTF-8: save it as UTF-8', { cause });
    }
  }
}

export function textOf(bytes: Uint8Array): string {
  return new FileText().decode(bytes, { isLast: true });
}
