// Routes by the fragment of the URL, such as `#/shards/5`, so that the server needs only one page.

import { useLayoutEffect, useState } from 'preact/hooks';

export interface Route {
  readonly section: string;
  /** Empty for the list of a section. */
  readonly id: string;
  readonly query: URLSearchParams;
}

interface KeysPlace {
  /** Absent for the native keys. */
  readonly keyspace?: string | undefined;
  readonly prefix?: string;
  readonly key?: string;
}

/** `home` is the section for a URL that names none. */
export function useRoute(home: string): Route {
  const [hash, setHash] = useState(location.hash);
  useLayoutEffect(() => {
    const follow = (): void => setHash(location.hash);
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  const [, section = '', id = '', query = ''] = /^#\/([^/?]*)\/?([^?]*)(.*)$/.exec(hash) ?? [];
  return { section: section || home, id, query: new URLSearchParams(query) };
}

/** Leaves out empty parameters. */
export function keysLink({ keyspace, ...parameters }: KeysPlace): string {
  const page = keyspace === undefined ? '#/keys' : `#/keyspaces/${keyspace}`;
  const query = new URLSearchParams(Object.entries(parameters).filter(([, text]) => text !== ''));
  return query.size === 0 ? page : `${page}?${query}`;
}
