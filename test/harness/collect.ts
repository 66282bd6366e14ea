// `Array.fromAsync`, which the compiler's target lacks because the package must run on Node 20.

export async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const all: Item[] = [];
  for await (const item of items) all.push(item);
  return all;
}
