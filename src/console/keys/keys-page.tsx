// The page of the native keys.

import { useCallback } from 'preact/hooks';
import { listKeys, type PageStart } from '../api/keys-api.ts';
import { covers } from '../model/access.ts';
import { formatKey } from '../model/key-notation.ts';
import { Button, KeyText, PageHeader } from '../ui/elements.tsx';
import { keysLink } from '../ui/route.ts';
import { useSession } from '../ui/session.ts';
import { KeyBrowser } from './key-browser.tsx';
import { KeyDetail } from './key-detail.tsx';
import { LiveSwitch, useLiveKeys } from './live-keys.tsx';

export function KeysPage({ query }: { query: URLSearchParams }) {
  const { access, reloadKeys, setEdit } = useSession();
  const live = useLiveKeys();
  const [readable, writable] = [access.readable.map(formatKey), access.writable.map(formatKey)];
  const selected = query.get('key') ?? '';
  const prefix =
    query.get('prefix') || (readable.find((own) => selected.startsWith(own)) ?? readable[0] ?? '');
  const name = writable.some((own) => prefix.startsWith(own)) ? prefix : writable[0];
  const list = useCallback(
    async (from: PageStart) => {
      if (covers(access.readable, from.prefix)) return await listKeys(from);
      const what = from.prefix.length === 0 ? 'keys' : 'this prefix';
      throw new Error(`You have no permission to read ${what}`);
    },
    [access],
  );
  return (
    <>
      <PageHeader title="Keys" status={readable.length > 0 && <LiveSwitch live={live} />}>
        <Button onClick={reloadKeys}>Refresh</Button>
        {name !== undefined && (
          <Button kind="primary" onClick={() => setEdit({ name, prefix })}>
            New key
          </Button>
        )}
      </PageHeader>
      {readable[0] && (
        <nav class="prefixes" aria-label="Readable prefixes">
          <span class="muted">You can read</span>
          {access.readable.map((own) => (
            <a key={formatKey(own)} href={keysLink({ prefix: formatKey(own) })}>
              <KeyText bytes={own} />
            </a>
          ))}
        </nav>
      )}
      <KeyBrowser list={list} prefix={prefix} selected={selected} live={live.list}>
        <KeyDetail key={selected} name={selected} live={live.detail} hasExpired={live.hasExpired} />
      </KeyBrowser>
    </>
  );
}
