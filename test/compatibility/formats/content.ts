// Reads all keys of a cluster, with their values and versions, and its access policy over HTTP.

import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';

/** Stored in the archive next to the data. */
export const EXPECTED_FILE = 'expected.json';
export const POLICY_FILE = 'policy.json';
/** A lease id, and the token of a watch of all keys from before the keys with lifetimes. */
export const HANDLES_FILE = 'handles.json';

export type Content = readonly {
  readonly key: string;
  readonly value: string;
  readonly version: number;
  readonly hasTtl?: true;
}[];

export async function contentOf(url: string): Promise<Content> {
  const content: Content[number][] = [];
  for (let query = ''; ;) {
    const response = await fetch(`${url}/v1/kv?limit=1000${query}`);
    const { items, next } = (await response.json()) as {
      items: (Content[number] & { ttlMs?: number })[];
      next?: string;
    };
    for (const { ttlMs, ...item } of items)
      content.push(ttlMs === undefined ? item : { ...item, hasTtl: true });
    if (next === undefined) return content;
    query = `&continue=${next}`;
  }
}

export async function policyOf(url: string): Promise<unknown> {
  const lists = ['roles', 'users', 'tokens'].map(async (list) =>
    (await fetch(`${url}/v1/auth/${list}`)).json(),
  );
  return Object.assign({}, ...(await Promise.all(lists)));
}

/** Yields the responses of a watch of all keys. */
export async function* watchAll(url: string, token?: string) {
  const response = await fetch(`${url}/v1/watch`, {
    method: 'POST',
    body: JSON.stringify({ prefix: '', token }),
  });
  if (!response.ok || response.body === null) throw new Error(await response.text());
  const input = Readable.from(response.body);
  try {
    for await (const line of createInterface({ input })) {
      yield JSON.parse(line) as { token: string; events: { key: string; expired?: true }[] };
    }
  } finally {
    input.destroy();
  }
}
