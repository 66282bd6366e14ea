// Reads all keys of a cluster, with their values and versions, through the HTTP API.

/** Stored in the archive next to the data. */
export const EXPECTED_FILE = 'expected.json';

export type Content = readonly {
  readonly key: string;
  readonly value: string;
  readonly version: number;
}[];

export async function contentOf(url: string): Promise<Content> {
  const response = await fetch(`${url}/v1/kv?limit=1000`);
  const { items } = (await response.json()) as { items: Content };
  return items;
}
