// The text of files that people hand in. Windows PowerShell and editors save UTF-8 with a
// byte-order mark, or UTF-16: the mark says which. What bears none is UTF-8, and other code pages
// are refused, as nobody knows which one it is.

/** Takes a file piece by piece. Throws, in words for people, at what it cannot read. */
export class FileText {
  #decoder: TextDecoder | undefined;

  /**
   * The text of the next bytes, without the mark; what ends within a character comes with the next
   * piece.
   */
  push(bytes: Uint8Array): string {
    this.#decoder ??= new TextDecoder(encodingOf(bytes), { fatal: true });
    return this.#decode(bytes);
  }

  /** What is left when there are no more bytes: nothing, as half a character is refused. */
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
      throw new Error(`it is no ${encoding} text: save it as UTF-8`, { cause });
    }
  }
}

export function textOf(bytes: Uint8Array): string {
  const text = new FileText();
  return text.push(bytes) + text.finish();
}

function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  // No text of ours begins with a zero.
  if (first !== 0 && second !== 0) return 'utf-8';
  throw new Error('it is UTF-16 without a byte-order mark: save it as UTF-8');
}
