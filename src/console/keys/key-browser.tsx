// Lists the native keys or those of a keyspace by prefix, beside the selected key. The list loads
// no values.

import type { ComponentChildren } from 'preact';
import { useCallback, useState } from 'preact/hooks';
import type { KeyPage, PageStart } from '../api/keys-api.ts';
import type { Bytes } from '../model/bytes.ts';
import { formatKey, parseKey } from '../model/key-notation.ts';
import { Card, Empty, KeyText, Pending } from '../ui/elements.tsx';
import { Lookup } from '../ui/lookup.tsx';
import { keysLink } from '../ui/route.ts';
import { useSession } from '../ui/session.ts';
import { Pager } from '../ui/table.tsx';
import { LifetimeTag } from './lifetime.tsx';
import { type LiveView, useLiveLoad } from './live-keys.tsx';

interface ListProps {
  /** Absent for the native keys. */
  readonly keyspace?: string;
  /** Pass the same function on every render, because a new one reloads the list. */
  readonly list: (from: PageStart) => Promise<KeyPage>;
  readonly prefix: string;
  /** Empty if no key is selected. */
  readonly selected: string;
  readonly live: LiveView;
}

/** The children show the selected key. */
export function KeyBrowser({ children, ...props }: ListProps & { children: ComponentChildren }) {
  return (
    <div class="keys">
      <Card title="Browse" class="key-list" aside={<PrefixForm {...props} />}>
        <KeyList key={props.prefix} {...props} />
      </Card>
      {props.selected === '' ? (
        <Card title="Value" class="unselected">
          <Empty title="No key is selected">Select a key to see its value.</Empty>
        </Card>
      ) : (
        children
      )}
    </div>
  );
}

function PrefixForm({ keyspace, prefix }: ListProps) {
  const { reloadKeys } = useSession();
  const submit = (text: string): void => {
    if (text === prefix) reloadKeys();
    else location.hash = keysLink({ keyspace, prefix: text });
  };
  return <Lookup label="Prefix" action="List" value={prefix} onSubmit={submit} />;
}

function KeyList({ keyspace, list, prefix, selected, live }: ListProps) {
  // A stack with the start key of each visited page, except the first page.
  const [starts, setStarts] = useState<readonly Bytes[]>([]);
  const load = useCallback(
    async () => await list({ prefix: parseKey(prefix), start: starts.at(-1) ?? new Uint8Array() }),
    [list, prefix, starts],
  );
  const { data, error, isDone } = useLiveLoad(load, live);
  const next = data?.next;
  const scope = keyspace === undefined ? 'cluster' : 'keyspace';
  const nothing = prefix === '' ? `The ${scope} is empty.` : 'No key starts with this prefix.';
  const items = data?.keys.map((listed) => {
    const { key, version } = listed;
    const name = formatKey(key);
    return (
      <li key={name}>
        <a href={keysLink({ keyspace, prefix, key: name })} aria-current={name === selected}>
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
