// Converts between bytes and text without loss. kernel/bytes.ts cannot run in a browser.

export type Bytes = Uint8Array<ArrayBuffer>;

/** Throws for an unpaired surrogate, which TextEncoder would silently replace. */
export function utf8(text: string): Bytes {
  if (/\p{Cs}/u.test(text)) throw new SyntaxError('The text contains an unpaired surrogate');
  return new TextEncoder().encode(text);
}

/** Returns undefined unless the bytes are valid UTF-8. A byte-order mark is kept. */
export function textOf(bytes: Bytes): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

export function toBase64(bytes: Bytes): string {
  return btoa(toLatin1(bytes));
}

export function base64Bytes(base64: string): Bytes {
  return latin1Bytes(atob(base64));
}

/** One character per byte, so that the operators of strings compare in key order. */
export function toLatin1(bytes: Bytes): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += 8192) {
    text += String.fromCharCode(...bytes.subarray(at, at + 8192));
  }
  return text;
}

export function latin1Bytes(text: string): Bytes {
  return new Uint8Array(text.length).map((_, at) => text.charCodeAt(at));
}

/** Percent-encodes any bytes. encodeURIComponent() accepts only text. */
export function toPercent(bytes: Bytes): string {
  return toLatin1(bytes).replace(/[^\w.~-]/g, (byte) => `%${hexByte(byte.charCodeAt(0))}`);
}

export function hexByte(byte: number): string {
  return byte.toString(16).toUpperCase().padStart(2, '0');
}

/** Sixteen bytes per line. */
export function toHex(bytes: Bytes): string {
  const pairs = Array.from(bytes, (byte, at) => hexByte(byte) + (at % 16 === 15 ? '\n' : ' '));
  return pairs.join('').trimEnd();
}

/** Ignores white space. */
export function parseHex(text: string): Bytes {
  const digits = text.replace(/\s/g, '');
  const wrong = /[^\da-f]/iu.exec(digits);
  if (wrong !== null) throw new SyntaxError(`${JSON.stringify(wrong[0])} is not a hex digit`);
  if (digits.length % 2 === 1) throw new SyntaxError('The number of hex digits is odd');
  return new Uint8Array(digits.length / 2).map((_, at) =>
    Number.parseInt(digits.slice(2 * at, 2 * at + 2), 16),
  );
}
