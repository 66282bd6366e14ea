// Creates or edits a key with compare-and-set. After a conflict, the dialog keeps the draft and
// shows the stored value, and the next attempt is conditional on the version that it shows.

import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { type Entry, type Put, putKey, readKey } from '../api/keys-api.ts';
import { hasCode } from '../api/request.ts';
import { covers } from '../model/access.ts';
import { type Bytes, toLatin1 } from '../model/bytes.ts';
import { bytesOfDraft, type Draft, draftOf, hexDraftOf } from '../model/draft.ts';
import { formatKey, parseKey } from '../model/key-notation.ts';
import { isPermanent, type Lifetime, lifetimeDraftOf, ttlOfDraft } from '../model/lifetime.ts';
import { asError } from '../model/poller.ts';
import { ActionDialog } from '../ui/action-dialog.tsx';
import { Choice, KeyInput, KeyText, Notice } from '../ui/elements.tsx';
import { keysLink } from '../ui/route.ts';
import { type Edit, useSession } from '../ui/session.ts';
import { LifetimeField } from './lifetime.tsx';
import { ValueView } from './value-view.tsx';

interface Conflict {
  /** The key as the user typed it, in the notation of `parseKey`. */
  readonly name: string;
  readonly stored: Entry | undefined;
  /** The key's last known lifetime, so that a deleted key is not recreated without its TTL. */
  readonly lifetime: Lifetime;
}

export function KeyEditor({ edit }: { edit: Edit }) {
  const { access, setEdit, reloadKeys } = useSession();
  const initial = useMemo(() => draftOf(edit.entry?.value ?? new Uint8Array()), [edit.entry]);
  const { entry, name, prefix = '', draft = initial } = edit;
  const isDirty = draft.text !== initial.text || edit.lifetime !== undefined;
  const close = (): void => {
    setEdit(undefined);
    reloadKeys();
  };
  // The browser's Back button closes the editor, unless that would discard a draft.
  useLayoutEffect(() => {
    if (!isDirty) addEventListener('hashchange', close);
    return () => removeEventListener('hashchange', close);
  }, [isDirty]);
  const show = (key: Bytes): void => {
    if (entry || !covers(access.readable, key)) return;
    const saved = formatKey(key);
    location.hash = keysLink({ prefix: saved.startsWith(prefix) ? prefix : '', key: saved });
  };
  const [found, setFound] = useState<Conflict>();
  const conflict = found?.name === name ? found : undefined;
  const replaced: Lifetime = conflict?.lifetime ?? entry ?? {};
  const lifetime = lifetimeDraftOf(replaced, edit.lifetime);
  const isDetaching = replaced.isLeased === true && lifetime.mode !== 'Keep lease';
  const save = async (): Promise<string> => {
    const [key, value] = [parseKey(name), bytesOfDraft(draft)];
    if (key.length === 0) throw new Error('Enter a key');
    const version = (conflict ? conflict.stored : entry)?.version ?? 0;
    const keepTtl = version > 0 && (lifetime.mode === 'Keep TTL' || lifetime.mode === 'Keep lease');
    const put = { key, value, version, keepTtl, ttlMs: ttlOfDraft(lifetime, replaced) };
    const onConflict = (stored: Entry | undefined): void =>
      setFound({ name, stored, lifetime: stored ?? (replaced.isLeased ? {} : replaced) });
    const message = await write(put, { canRead: covers(access.readable, key), onConflict });
    show(key);
    return message;
  };
  return (
    <ActionDialog
      title={entry ? 'Edit value' : 'New key'}
      confirm={confirmationOf(conflict, isDetaching)}
      kind={conflict || isDetaching ? 'danger' : 'primary'}
      isDirty={isDirty}
      run={save}
      onClose={close}
    >
      {entry ? (
        <KeyText bytes={entry.key} />
      ) : (
        <NameField name={name} onChange={(text) => setEdit({ ...edit, name: text })} />
      )}
      <DraftField draft={draft} onChange={(next) => setEdit({ ...edit, draft: next })} />
      <LifetimeField
        stored={replaced}
        draft={lifetime}
        onChange={(next) => setEdit({ ...edit, lifetime: next })}
      />
      {conflict?.stored && (
        <ValueView
          value={conflict.stored.value}
          label={`Stored now: version ${conflict.stored.version}`}
        />
      )}
    </ActionDialog>
  );
}

/** Resolves with the message that reports the success. */
async function write(
  put: Put,
  { canRead, onConflict }: { canRead: boolean; onConflict: (stored: Entry | undefined) => void },
): Promise<string> {
  try {
    return `Saved as version ${await putKey(put)}`;
  } catch (error) {
    if (!hasCode(error, 'PRECONDITION_FAILED')) throw error;
  }
  if (!canRead) throw new Error('The key already exists, and you have no permission to read it');
  const stored = await readKey(put.key);
  // An earlier attempt with an unknown outcome may have written this value. Two TTLs cannot be
  // compared, so the user decides in that case.
  const isComparable =
    stored !== undefined && isPermanent(stored) && put.ttlMs === undefined && !put.keepTtl;
  if (isComparable && toLatin1(stored.value) === toLatin1(put.value)) {
    return `Version ${stored.version} already has this value`;
  }
  onConflict(stored);
  const change = put.version === 0 ? 'already exists' : 'has changed since you read it';
  throw new Error(`Nothing was written, because the key ${stored ? change : 'was deleted'}`);
}

function confirmationOf(conflict: Conflict | undefined, isDetaching: boolean): string {
  if (conflict === undefined) return isDetaching ? 'Save without the lease' : 'Save';
  return conflict.stored ? `Overwrite version ${conflict.stored.version}` : 'Create again';
}

function NameField({ name, onChange }: { name: string; onChange: (name: string) => void }) {
  return (
    <>
      <label htmlFor="new-key">Key</label>
      <KeyInput id="new-key" value={name} onInput={onChange} />
      <small>Type \xFF for any byte, and \\ for a backslash.</small>
    </>
  );
}

function DraftField({ draft, onChange }: { draft: Draft; onChange: (draft: Draft) => void }) {
  const [problem, setProblem] = useState('');
  const convert = (view: 'Text' | 'Hex'): void => {
    try {
      const converted = (view === 'Hex' ? hexDraftOf : draftOf)(bytesOfDraft(draft));
      const isRefused = view === 'Text' && converted.format === 'hex';
      setProblem(
        isRefused ? 'Text would change these bytes: they are not UTF-8, or mix line ends' : '',
      );
      onChange(converted);
    } catch (error) {
      setProblem(asError(error).message);
    }
  };
  return (
    <>
      <div class="toolbar">
        <label htmlFor="draft">Value</label>
        <Choice
          label="Edit as"
          options={['Text', 'Hex']}
          value={draft.format === 'hex' ? 'Hex' : 'Text'}
          onChange={convert}
        />
      </div>
      <textarea
        id="draft"
        rows={9}
        spellcheck={false}
        autocapitalize="off"
        value={draft.text}
        onInput={(event) => onChange({ ...draft, text: event.currentTarget.value })}
      />
      {draft.format === 'crlf' && (
        <small>Lines are saved with CR LF, as in the stored value.</small>
      )}
      {problem && <Notice tone="warning">{problem}</Notice>}
    </>
  );
}
