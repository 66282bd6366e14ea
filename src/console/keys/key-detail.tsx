// One key with its value, and the actions on it.

import { useCallback, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { deleteKey, type Entry, readKey } from '../api/keys-api.ts';
import { hasCode } from '../api/request.ts';
import { parseKey } from '../model/key-notation.ts';
import { holdsKey } from '../model/shards.ts';
import { ActionDialog } from '../ui/action-dialog.tsx';
import { Button, Card, Empty, KeyText, Pending } from '../ui/elements.tsx';
import { useLoad } from '../ui/hooks.ts';
import { useSession } from '../ui/session.ts';
import { KeyEditor } from './key-editor.tsx';
import { ValueView } from './value-view.tsx';

interface KeyDetailProps {
  /** The key in its notation. */
  readonly name: string;
  /** Changes when the key must be read again. */
  readonly revision: number;
  readonly onChange: () => void;
}

export function KeyDetail({ name, revision, onChange }: KeyDetailProps) {
  const {
    data: entry,
    error,
    isDone,
  } = useLoad(useCallback(async () => await readKey(parseKey(name)), [name, revision]));
  // A dialog keeps the version that the user saw when opening it.
  const [dialog, setDialog] = useState<{ action: 'edit' | 'delete'; entry: Entry }>();
  // On a narrow screen, the value is above the list.
  useLayoutEffect(() => scrollTo(0, 0), []);
  const close = (): void => {
    setDialog(undefined);
    onChange();
  };
  const actions = entry && (
    <>
      <Button onClick={() => setDialog({ action: 'edit', entry })}>Edit</Button>
      <Button onClick={() => setDialog({ action: 'delete', entry })}>Delete</Button>
    </>
  );
  return (
    <Card title="Value" class="key-detail" aside={actions}>
      {entry && <KeyHeading entry={entry} />}
      {entry && <ValueView value={entry.value} label={`Version ${entry.version}`} />}
      {!entry &&
        (isDone && !error ? <Empty title="The key does not exist" /> : <Pending error={error} />)}
      {dialog?.action === 'edit' && <KeyEditor entry={dialog.entry} onClose={close} />}
      {dialog?.action === 'delete' && <DeleteDialog entry={dialog.entry} onClose={close} />}
    </Card>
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
