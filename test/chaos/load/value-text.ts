// Pads the short values of a history to a length that depends on the value. Stored values thus vary
// in size while history files stay small, and one wrong byte yields a value that was never written.

const LENGTH_STEP = 37;

export function widen(value: string, bytesMax: number): string {
  const number = Number(value.slice(1));
  const length = (number * LENGTH_STEP) % bytesMax;
  return `${value}:${'.'.repeat(length)}`;
}

/** Returns a malformed value unchanged, so that the checker reports it. */
export function narrow(stored: string, bytesMax: number): string {
  const value = stored.slice(0, stored.indexOf(':'));
  return /^v\d+$/.test(value) && widen(value, bytesMax) === stored ? value : stored;
}
