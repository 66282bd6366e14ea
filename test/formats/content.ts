// Reads all keys of a cluster, with their values and versions, and its access policy over HTTP.

/** Stored in the archive next to the data. */
export const EXPECTED_FILE = 'expected.json';
export const POLICY_FILE = 'policy.json';

export type Content = readonly {
  readonly key: string;
  readonly value: string;
  readonly version: number;
}[];

export async function contentOf(url: string): Promise<Content> {
  const content: Content[number][] = [];
  for (let query = ''; ; ) {
    const response = await fetch(`${url}/v1/kv?limit=1000${query}`);
    const { items, next } = (await response.json()) as { items: Content; next?: string };
    content.push(...items);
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
