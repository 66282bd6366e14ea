// What is stored for the short value of a history: the value and a filling that depends on it. So
// values have all sizes, files stay small, and one wrong byte in a stored value is a value nobody
// has written.

const LENGTH_STEP = 37;

export function widen(value: string, bytesMax: number): string {
  const number = Number(value.slice(1));
  const length = (number * LENGTH_STEP) % bytesMax;
  return `${value}:${'.'.repeat(length)}`;
}

/** What is no widened value is left as it is, for the judge to wonder at. */
export function narrow(stored: string, bytesMax: number): string {
  const value = stored.slice(0, stored.indexOf(':'));
  return /^v\d+$/.test(value) && widen(value, bytesMax) === stored ? value : stored;
}
