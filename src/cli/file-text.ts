// Decodes text files that users supply. Windows PowerShell and some editors save UTF-16, or UTF-8
// with a byte-order mark (BOM), so the BOM selects the encoding. A file without a BOM must be
// UTF-8; other code pages are rejected because they cannot be detected.

/** A streaming decoder. Throws an error with a user-facing message on invalid input. */
export class FileText {
  #decoder: TextDecoder | undefined;

  /**
   * Decodes the next chunk and strips the BOM. An incomplete character is held back for the next
   * chunk.
   */
  push(bytes: Uint8Array): string {
    this.#decoder ??= new TextDecoder(encodingOf(bytes), { fatal: true });
    return this.#decode(bytes);
  }

  /** Ends the input. Throws if it ends in the middle of a character. */
  finish(): string {
    return this.#decode(undefined);
  }

  #decode(bytes: Uint8Array | undefined): string {
    const decoder = this.#decoder;
    if (decoder === undefined) return '';
    try {
      return bytes === undefined ? decoder.decode() : decoder.decode(bytes, { stream: true });
    } catch (cause) {
      const encoding = decoder.encoding.toUpperCase();
      throw new Error(`it is not valid ${encoding}: save it as UTF-8`, { cause });
    }
  }
}

export function textOf(bytes: Uint8Array): string {
  const text = new FileText();
  return text.push(bytes) + text.finish();
}

/** Detects the encoding from the first two bytes. Throws an error with a user-facing message. */
export function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  // None of the supported files has a NUL character at the start.
  if (first !== 0 && second !== 0) return 'utf-8';
  throw new Error('it is UTF-16 without a byte-order mark: save it as UTF-8');
}
