// A stable merge sort that can pause, because the built-in one cannot.

import { ITEM_COST, type Steps } from '../kernel/steps.ts';

const ITEMS_PER_STEP = 1024;
/** The comparisons per item that the built-in sort needs for `ITEMS_PER_STEP` items. */
const COMPARISONS = Math.log2(ITEMS_PER_STEP);

/** The sort may modify `items`. */
export function* sortInSteps(
  items: number[],
  compare: (a: number, b: number) => number,
): Steps<number[]> {
  if (items.length <= ITEMS_PER_STEP) {
    yield items.length * COMPARISONS * ITEM_COST;
    return items.sort(compare);
  }
  const half = items.length >> 1;
  const left = yield* sortInSteps(items.slice(0, half), compare);
  const right = yield* sortInSteps(items.slice(half), compare);
  for (let [at, inLeft, inRight] = [0, 0, 0]; at < items.length; at += 1) {
    const [a, b] = [left[inLeft], right[inRight]];
    if (a !== undefined && (b === undefined || compare(a, b) <= 0)) {
      items[at] = a;
      inLeft += 1;
    } else if (b !== undefined) {
      items[at] = b;
      inRight += 1;
    }
    if (at % ITEMS_PER_STEP === 0) yield ITEMS_PER_STEP * ITEM_COST;
  }
  return items;
}
