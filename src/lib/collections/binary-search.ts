// Binary search over anything that has indexes.

/** The first index below `length` for which `isTooLow` is false, or else `length`. */
export function search(length: number, isTooLow: (at: number) => boolean): number {
  let low = 0;
  for (let high = length; low < high;) {
    const middle = (low + high) >>> 1;
    if (isTooLow(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
