// One key with its value, and the actions on it.

import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { deleteKey, type Entry, readKey } from '../api/keys-api.ts';
import { hasCode } from '../api/request.ts';
import { covers } from '../model/access.ts';
import { formatKey, parseKey } from '../model/key-notation.ts';
import { type KeyRange, rangeOfKey } from '../model/key-range.ts';
import { holdsKey } from '../model/shards.ts';
import { ActionDialog } from '../ui/action-dialog.tsx';
import { Button, Card, Empty, KeyText, Pending } from '../ui/elements.tsx';
import { useSession } from '../ui/session.ts';
import { LifetimeTag } from './lifetime.tsx';
import { type LiveView, useLiveLoad } from './live-keys.tsx';
import { ValueView } from './value-view.tsx';

interface OpenKey {
  readonly entry: Entry | undefined;
  readonly range: KeyRange;
}

interface KeyDetailProps {
  /** The key as `formatKey` writes it. */
  readonly name: string;
  readonly live: LiveView;
  readonly hasExpired: boolean;
}

export function KeyDetail({ name, live, hasExpired }: KeyDetailProps) {
  const { access, reloadKeys, setEdit } = useSession();
  const load = useCallback(
    async (previous: OpenKey | undefined): Promise<OpenKey> => {
      const key = parseKey(name);
      if (!covers(access.readable, key)) throw new Error('You have no permission to read this key');
      return { entry: await readKey(key, previous?.entry), range: rangeOfKey(key) };
    },
    [name, access],
  );
  const { data, error } = useLiveLoad(load, live);
  const entry = data?.entry;
  // The dialog keeps the version that the user saw when opening it.
  const [deleting, setDeleting] = useState<Entry>();
  // Scroll up, because a narrow screen shows the value above the list.
  useLayoutEffect(() => scrollTo(0, 0), []);
  const close = (): void => {
    setDeleting(undefined);
    reloadKeys();
  };
  const actions = entry && covers(access.writable, entry.key) && (
    <>
      <Button onClick={() => setEdit({ entry, name: formatKey(entry.key) })}>Edit</Button>
      <Button onClick={() => setDeleting(entry)}>Delete</Button>
    </>
  );
  return (
    <Card title="Value" class="key-detail" aside={actions}>
      {entry && <KeyHeading entry={entry} />}
      {entry && <ValueView value={entry.value} label={`Version ${entry.version}`} />}
      {!entry &&
        (data ? (
          <MissingKey hasExpired={hasExpired} hasDialog={deleting !== undefined} />
        ) : (
          <Pending error={error} />
        ))}
      {deleting && <DeleteDialog entry={deleting} onClose={close} />}
    </Card>
  );
}

/** Takes the focus if nothing has it, as happens when a delete removes the focused button. */
function MissingKey({ hasExpired, hasDialog }: { hasExpired: boolean; hasDialog: boolean }) {
  const message = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (document.activeElement === document.body) message.current?.focus({ preventScroll: true });
  }, [hasDialog]);
  return (
    <div ref={message} tabIndex={-1}>
      <Empty title={hasExpired ? 'The key has expired' : 'The key does not exist'} />
    </div>
  );
}

function KeyHeading({ entry }: { entry: Entry }) {
  const shards = useSession().shards.data?.shards;
  const shard = useMemo(
    () => shards?.find((candidate) => holdsKey(candidate, entry.key)),
    [shards, entry],
  );
  return (
    <div class="key-heading">
      <KeyText bytes={entry.key} />
      <LifetimeTag lifetime={entry} />
      {shard && <a href={`#/shards/${shard.id}`}>Shard {shard.id}</a>}
    </div>
  );
}

function DeleteDialog({ entry, onClose }: { entry: Entry; onClose: () => void }) {
  const run = async (): Promise<string> => {
    await deleteKey(entry).catch((error: unknown) => {
      if (!hasCode(error, 'PRECONDITION_FAILED')) throw error;
      throw new Error('The key has changed since you read it. Cancel to see its current state');
    });
    return 'The key was deleted';
  };
  return (
    <ActionDialog
      title="Delete this key?"
      confirm="Delete"
      kind="danger"
      run={run}
      onClose={onClose}
    >
      <KeyText bytes={entry.key} />
      <p>The key is deleted only if it still has version {entry.version}. You cannot undo this.</p>
    </ActionDialog>
  );
}
