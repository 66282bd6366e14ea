// Browses keys by prefix. The list loads no values.

import { useCallback, useLayoutEffect, useState } from 'preact/hooks';
import { listKeys } from '../api/keys-api.ts';
import type { Bytes } from '../model/bytes.ts';
import { formatKey, parseKey } from '../model/key-notation.ts';
import { Button, Card, Empty, KeyInput, KeyText, PageHeader, Pending } from '../ui/elements.tsx';
import { useLoad } from '../ui/hooks.ts';
import { keysLink } from '../ui/route.ts';
import { Pager } from '../ui/table.tsx';
import { KeyDetail } from './key-detail.tsx';
import { KeyEditor } from './key-editor.tsx';

export function KeysPage({ query }: { query: URLSearchParams }) {
  const [prefix, selected] = [query.get('prefix') ?? '', query.get('key') ?? ''];
  const [revision, setRevision] = useState(0);
  const [isCreating, setCreating] = useState(false);
  const reload = (): void => setRevision((last) => last + 1);
  const show = (key: Bytes): void => {
    const name = formatKey(key);
    location.hash = keysLink({ prefix: name.startsWith(prefix) ? prefix : '', key: name });
    reload();
  };
  return (
    <>
      <PageHeader title="Keys">
        <Button onClick={reload}>Refresh</Button>
        <Button kind="primary" onClick={() => setCreating(true)}>
          New key
        </Button>
      </PageHeader>
      <div class="keys">
        <Card
          title="Browse"
          class="key-list"
          aside={<PrefixForm prefix={prefix} onSubmit={reload} />}
        >
          <KeyList key={prefix} prefix={prefix} selected={selected} revision={revision} />
        </Card>
        {selected === '' ? (
          <Card title="Value" class="unselected">
            <Empty title="No key is selected">
              Select a key to view, edit or delete its value.
            </Empty>
          </Card>
        ) : (
          <KeyDetail key={selected} name={selected} revision={revision} onChange={reload} />
        )}
      </div>
      {isCreating && (
        <KeyEditor prefix={prefix} onSaved={show} onClose={() => setCreating(false)} />
      )}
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

function KeyList({
  prefix,
  selected,
  revision,
}: {
  prefix: string;
  selected: string;
  revision: number;
}) {
  // The first keys of the pages after the first, up to the current one.
  const [starts, setStarts] = useState<readonly Bytes[]>([]);
  const { data, error, isDone } = useLoad(
    useCallback(
      async () =>
        await listKeys({ prefix: parseKey(prefix), start: starts.at(-1) ?? new Uint8Array() }),
      [prefix, starts, revision],
    ),
  );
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
          {prefix === '' ? 'Write one with New key.' : 'No key starts with this prefix.'}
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
