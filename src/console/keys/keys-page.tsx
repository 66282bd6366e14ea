// Browses keys by prefix. The list loads no values.

import { useCallback, useLayoutEffect, useState } from 'preact/hooks';
import { listKeys } from '../api/keys-api.ts';
import { covers } from '../model/access.ts';
import type { Bytes } from '../model/bytes.ts';
import { formatKey, parseKey } from '../model/key-notation.ts';
import { Button, Card, Empty, KeyInput, KeyText, PageHeader, Pending } from '../ui/elements.tsx';
import { keysLink } from '../ui/route.ts';
import { useSession } from '../ui/session.ts';
import { Pager } from '../ui/table.tsx';
import { KeyDetail } from './key-detail.tsx';
import { LifetimeTag } from './lifetime.tsx';
import { LiveSwitch, type LiveView, useLiveKeys, useLiveLoad } from './live-keys.tsx';

export function KeysPage({ query }: { query: URLSearchParams }) {
  const { access, reloadKeys, setEdit } = useSession();
  const live = useLiveKeys();
  const [readable, writable] = [access.readable.map(formatKey), access.writable.map(formatKey)];
  const selected = query.get('key') ?? '';
  const prefix =
    query.get('prefix') || (readable.find((own) => selected.startsWith(own)) ?? readable[0] ?? '');
  const name = writable.some((own) => prefix.startsWith(own)) ? prefix : writable[0];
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
      <div class="keys">
        <Card
          title="Browse"
          class="key-list"
          aside={<PrefixForm prefix={prefix} onSubmit={reloadKeys} />}
        >
          <KeyList key={prefix} prefix={prefix} selected={selected} live={live.list} />
        </Card>
        {selected === '' ? (
          <Card title="Value" class="unselected">
            <Empty title="No key is selected">Select a key to see its value.</Empty>
          </Card>
        ) : (
          <KeyDetail key={selected} name={selected} live={live.detail} />
        )}
      </div>
    </>
  );
}

function PrefixForm({ prefix, onSubmit }: { prefix: string; onSubmit: () => void }) {
  const [text, setText] = useState(prefix);
  useLayoutEffect(() => setText(prefix), [prefix]);
  const submit = (event: Event): void => {
    event.preventDefault();
    if (text === prefix) onSubmit();
    else location.hash = keysLink({ prefix: text });
  };
  return (
    <form onSubmit={submit}>
      <KeyInput aria-label="Prefix" placeholder="Prefix" value={text} onInput={setText} />
      <button type="submit">List</button>
    </form>
  );
}

function KeyList({ prefix, selected, live }: { prefix: string; selected: string; live: LiveView }) {
  const { access } = useSession();
  // The first keys of the pages after the first, up to the current one.
  const [starts, setStarts] = useState<readonly Bytes[]>([]);
  const load = useCallback(async () => {
    const range = { prefix: parseKey(prefix), start: starts.at(-1) ?? new Uint8Array() };
    if (covers(access.readable, range.prefix)) return await listKeys(range);
    throw new Error(`You have no permission to read ${prefix === '' ? 'keys' : 'this prefix'}`);
  }, [prefix, starts, access]);
  const { data, error, isDone } = useLiveLoad(load, live);
  const next = data?.next;
  const nothing = prefix === '' ? 'The cluster is empty.' : 'No key starts with this prefix.';
  const items = data?.keys.map((listed) => {
    const { key, version } = listed;
    const name = formatKey(key);
    return (
      <li key={name}>
        <a href={keysLink({ prefix, key: name })} aria-current={name === selected}>
          <KeyText bytes={key} />
          <LifetimeTag lifetime={listed} />
          <small title="Version">v{version}</small>
        </a>
      </li>
    );
  });
  return (
    <>
      {items === undefined && <Pending error={error} />}
      {items?.length === 0 && (
        <Empty title="No keys">
          {starts.length > 0 ? 'The keys of this page were deleted.' : nothing}
        </Empty>
      )}
      {items !== undefined && items.length > 0 && <ul key={starts.length}>{items}</ul>}
      {(next !== undefined || starts.length > 0) && (
        <Pager
          label={`Page ${starts.length + 1}`}
          onPrevious={starts.length > 0 && (() => setStarts(starts.slice(0, -1)))}
          onNext={next !== undefined && (() => isDone && setStarts([...starts, next]))}
        />
      )}
    </>
  );
}
