// Creates or edits a key with compare-and-set. After a conflict, the dialog keeps the draft and
// shows the stored value, and the next attempt is conditional on the version that it shows.

import { useMemo, useState } from 'preact/hooks';
import { type Entry, putKey, readKey } from '../api/keys-api.ts';
import { hasCode } from '../api/request.ts';
import { type Bytes, toLatin1 } from '../model/bytes.ts';
import { bytesOfDraft, type Draft, draftOf, hexDraftOf } from '../model/draft.ts';
import { formatKey, parseKey } from '../model/key-notation.ts';
import { asError } from '../model/poller.ts';
import { ActionDialog } from '../ui/action-dialog.tsx';
import { Choice, KeyInput, KeyText, Notice } from '../ui/elements.tsx';
import { ValueView } from './value-view.tsx';

interface KeyEditorProps {
  /** Undefined for a new key, whose name starts as `prefix`. */
  readonly entry?: Entry;
  readonly prefix?: string;
  readonly onSaved?: (key: Bytes) => void;
  readonly onClose: () => void;
}

export function KeyEditor({ entry, prefix = '', onSaved, onClose }: KeyEditorProps) {
  const initial = useMemo(() => draftOf(entry?.value ?? new Uint8Array()), [entry]);
  const [draft, setDraft] = useState(initial);
  const [name, setName] = useState(entry ? formatKey(entry.key) : prefix);
  const [found, setFound] = useState<{ name: string; stored: Entry | undefined }>();
  const conflict = found?.name === name ? found : undefined;
  const save = async (): Promise<string> => {
    const [key, value] = [parseKey(name), bytesOfDraft(draft)];
    if (key.length === 0) throw new Error('Enter a key');
    const version = (conflict ? conflict.stored : entry)?.version ?? 0;
    try {
      const written = await putKey({ key, value, version });
      onSaved?.(key);
      return `Saved as version ${written}`;
    } catch (error) {
      if (!hasCode(error, 'PRECONDITION_FAILED')) throw error;
    }
    const stored = await readKey(key);
    // An earlier attempt with an unknown outcome may have written this value.
    if (stored !== undefined && toLatin1(stored.value) === toLatin1(value)) {
      onSaved?.(key);
      return `Version ${stored.version} already has this value`;
    }
    setFound({ name, stored });
    const change = version === 0 ? 'already exists' : 'has changed since you read it';
    throw new Error(`Nothing was written, because the key ${stored ? change : 'was deleted'}`);
  };
  const confirm = conflict?.stored ? `Overwrite version ${conflict.stored.version}` : 'Save';
  return (
    <ActionDialog
      title={entry ? 'Edit value' : 'New key'}
      confirm={conflict && !conflict.stored ? 'Create again' : confirm}
      kind={conflict ? 'danger' : 'primary'}
      isDirty={draft.text !== initial.text}
      run={save}
      onClose={onClose}
    >
      {entry ? (
        <KeyText bytes={entry.key} />
      ) : (
        <>
          <label htmlFor="new-key">Key</label>
          <KeyInput id="new-key" value={name} onInput={setName} />
          <small>Type \xFF for any byte, and \\ for a backslash.</small>
        </>
      )}
      <DraftField draft={draft} onChange={setDraft} />
      {conflict?.stored && (
        <ValueView
          value={conflict.stored.value}
          label={`Stored now: version ${conflict.stored.version}`}
        />
      )}
    </ActionDialog>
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
