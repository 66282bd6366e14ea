// Parses Kubernetes quantities such as `2Gi`, `500m` and `1e3`.

const SUFFIXES: Readonly<Record<string, number>> = {
  n: 1e-9,
  u: 1e-6,
  m: 1e-3,
  '': 1,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  E: 1e18,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
  Ei: 2 ** 60,
};

/** Whether two quantities are equal in any notation: `0.7` equals `700m`. */
export function isSameQuantity(a: string, b: string): boolean {
  const [x, y] = [quantityOf(a), quantityOf(b)];
  return Math.abs(x - y) <= Math.max(Math.abs(x), Math.abs(y)) * 1e-9;
}

/** Returns NaN for an invalid quantity, so every comparison with it is false. */
export function quantityOf(text: string): number {
  const match = /^([+-]?[0-9.]+(?:[eE][+-]?\d+)?)([A-Za-z]{0,2})$/.exec(text.trim());
  return Number(match?.[1] ?? Number.NaN) * (SUFFIXES[match?.[2] ?? ''] ?? Number.NaN);
}
