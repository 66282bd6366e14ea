// Finds the ranges that contain a key, among ranges that may overlap. It is an AVL tree in the
// order of their starts, in which each node knows the highest end below it.

export interface Interval {
  readonly start: string;
  /** Exclusive. */
  readonly end: string;
  /** Distinguishes intervals with the same bounds. */
  readonly variant: number;
}

interface Node<Item> {
  readonly item: Item;
  left: Tree<Item>;
  right: Tree<Item>;
  height: number;
  endMax: string;
}

type Tree<Item> = Node<Item> | undefined;

export class IntervalTree<Item extends Interval> implements Iterable<Item> {
  #root: Tree<Item>;

  get(interval: Interval): Item | undefined {
    let node = this.#root;
    while (node !== undefined) {
      const order = compare(interval, node.item);
      if (order === 0) return node.item;
      node = order < 0 ? node.left : node.right;
    }
    return undefined;
  }

  /** The tree must not have an equal interval. */
  add(item: Item): void {
    this.#root = withItem(this.#root, item);
  }

  delete(interval: Interval): void {
    this.#root = without(this.#root, interval);
  }

  containing(key: string): Item[] {
    const found: Item[] = [];
    collect(this.#root, key, found);
    return found;
  }

  *[Symbol.iterator](): Generator<Item> {
    const nodes = [this.#root];
    for (const node of nodes) {
      if (node === undefined) continue;
      yield node.item;
      nodes.push(node.left, node.right);
    }
  }
}

function compare(a: Interval, b: Interval): number {
  if (a.start !== b.start) return a.start < b.start ? -1 : 1;
  if (a.end !== b.end) return a.end < b.end ? -1 : 1;
  return a.variant - b.variant;
}

function collect<Item extends Interval>(node: Tree<Item>, key: string, found: Item[]): void {
  if (node === undefined || node.endMax <= key) return;
  collect(node.left, key, found);
  if (node.item.start > key) return;
  if (key < node.item.end) found.push(node.item);
  collect(node.right, key, found);
}

function withItem<Item extends Interval>(node: Tree<Item>, item: Item): Node<Item> {
  if (node === undefined)
    return { item, left: undefined, right: undefined, height: 1, endMax: item.end };
  if (compare(item, node.item) < 0) node.left = withItem(node.left, item);
  else node.right = withItem(node.right, item);
  return balanced(node);
}

function without<Item extends Interval>(node: Tree<Item>, interval: Interval): Tree<Item> {
  if (node === undefined) return undefined;
  const order = compare(interval, node.item);
  if (order < 0) node.left = without(node.left, interval);
  else if (order > 0) node.right = without(node.right, interval);
  else if (node.right === undefined) return node.left;
  else {
    let next = node.right;
    while (next.left !== undefined) next = next.left;
    return balanced({ ...node, item: next.item, right: without(node.right, next.item) });
  }
  return balanced(node);
}

function balanced<Item extends Interval>(node: Node<Item>): Node<Item> {
  const isLeftHigher = heightOf(node.left) > heightOf(node.right);
  const high = isLeftHigher ? 'left' : 'right';
  const low = isLeftHigher ? 'right' : 'left';
  let top = node[high];
  if (top === undefined || top.height - heightOf(node[low]) < 2) return measured(node);
  const inner = top[low];
  if (inner !== undefined && inner.height > heightOf(top[high])) {
    top[low] = inner[high];
    inner[high] = measured(top);
    top = inner;
  }
  node[high] = top[low];
  top[low] = measured(node);
  return measured(top);
}

function measured<Item extends Interval>(node: Node<Item>): Node<Item> {
  const { item, left, right } = node;
  node.height = 1 + Math.max(heightOf(left), heightOf(right));
  node.endMax = item.end;
  if (left !== undefined && left.endMax > node.endMax) node.endMax = left.endMax;
  if (right !== undefined && right.endMax > node.endMax) node.endMax = right.endMax;
  return node;
}

function heightOf(node: Tree<unknown>): number {
  return node?.height ?? 0;
}
