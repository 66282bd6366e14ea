// Makes foreign text, such as a crash log, fit for a field of the API server, which stores UTF-8 of
// a limited length.

/** Cuts between characters, and replaces half a surrogate pair, which UTF-8 cannot encode. */
export function storableText(text: string, bytesMax: number): string {
  if (Buffer.byteLength(text) <= bytesMax) return text.toWellFormed();
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(bytesMax));
  return text.slice(0, read).toWellFormed();
}
