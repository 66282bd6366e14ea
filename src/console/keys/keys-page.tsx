// Browses keys by prefix. The list loads no values.

import { useCallback, useLayoutEffect, useState } from 'preact/hooks';
import { listKeys } from '../api/keys-api.ts';
import { covers } from '../model/access.ts';
import type { Bytes } from '../model/bytes.ts';
import { formatKey, parseKey } from '../model/key-notation.ts';
import { Button, Card, Empty, KeyInput, KeyText, PageHeader, Pending } from '../ui/elements.tsx';
import { useLoad } from '../ui/hooks.ts';
import { keysLink } from '../ui/route.ts';
import { useSession } from '../ui/session.ts';
import { Pager } from '../ui/table.tsx';
import { KeyDetail } from './key-detail.tsx';

export function KeysPage({ query }: { query: URLSearchParams }) {
  const { access, reloadKeys, setEdit } = useSession();
  const [readable, writable] = [access.readable.map(formatKey), access.writable.map(formatKey)];
  const selected = query.get('key') ?? '';
  const prefix =
    query.get('prefix') || (readable.find((own) => selected.startsWith(own)) ?? readable[0] ?? '');
  const name = writable.some((own) => prefix.startsWith(own)) ? prefix : writable[0];
  return (
    <>
      <PageHeader title="Keys">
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
          <KeyList key={prefix} prefix={prefix} selected={selected} />
        </Card>
        {selected === '' ? (
          <Card title="Value" class="unselected">
            <Empty title="No key is selected">Select a key to see its value.</Empty>
          </Card>
        ) : (
          <KeyDetail key={selected} name={selected} />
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

function KeyList({ prefix, selected }: { prefix: string; selected: string }) {
  const { access, keysRevision } = useSession();
  // The first keys of the pages after the first, up to the current one.
  const [starts, setStarts] = useState<readonly Bytes[]>([]);
  const load = useCallback(async () => {
    const range = { prefix: parseKey(prefix), start: starts.at(-1) ?? new Uint8Array() };
    if (covers(access.readable, range.prefix)) return await listKeys(range);
    throw new Error(`You have no permission to read ${prefix === '' ? 'keys' : 'this prefix'}`);
  }, [prefix, starts, keysRevision, access]);
  const { data, error, isDone } = useLoad(load);
  const next = data?.next;
  const items = data?.keys.map(({ key, version }) => {
    const name = formatKey(key);
    return (
      <li key={name}>
        <a href={keysLink({ prefix, key: name })} aria-current={name === selected}>
          <KeyText bytes={key} />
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
          {prefix === '' ? 'The cluster is empty.' : 'No key starts with this prefix.'}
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
