// Asks for confirmation, runs an action, and stays open with the server's message if it fails.

import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ApiError } from '../api/request.ts';
import { asError } from '../model/poller.ts';
import { Button, Notice } from './elements.tsx';
import { useSession } from './session.ts';

interface ActionDialogProps {
  readonly title: string;
  readonly confirm: string;
  readonly kind?: 'primary' | 'danger';
  /** Resolves with the message that reports the success. */
  readonly run: () => Promise<string>;
  readonly onClose: () => void;
  /** True if the dialog holds unsaved text, which only its Cancel button may discard. */
  readonly isDirty?: boolean;
  readonly children: ComponentChildren;
}

export function ActionDialog(props: ActionDialogProps) {
  const { title, confirm, kind = 'primary', run, onClose, isDirty = false, children } = props;
  const { report } = useSession();
  const dialog = useRef<HTMLDialogElement>(null);
  const [isRunning, setRunning] = useState(false);
  const [error, setError] = useState<Error>();
  useLayoutEffect(() => dialog.current?.showModal(), []);
  // Unlike removing the element, close() returns the focus to the button that opened the dialog.
  const close = (): void => dialog.current?.close();
  const submit = (event: Event): void => {
    event.preventDefault();
    if (isRunning) return;
    setRunning(true);
    setError(undefined);
    run()
      .then(report)
      .then(close, (thrown) => {
        setError(asError(thrown));
        setRunning(false);
      });
  };
  const isHeld = isDirty || isRunning;
  useEffect(() => {
    if (!isHeld) return undefined;
    addEventListener('beforeunload', prevent);
    return () => removeEventListener('beforeunload', prevent);
  }, [isHeld]);
  // Safari ignores `closedby`, and Chromium ignores a second prevented `cancel`.
  const hold = isHeld ? ({ closedby: 'none', onCancel: prevent } as const) : {};
  return (
    <dialog ref={dialog} aria-label={title} {...hold} onClose={onClose}>
      <form onSubmit={submit}>
        <h2>{title}</h2>
        {children}
        {error && <Failure error={error} />}
        <footer>
          <Button disabled={isRunning} onClick={close}>
            Cancel
          </Button>
          <button type="submit" class={kind} aria-disabled={isRunning} onClick={preventRepeat}>
            {isRunning ? 'Working…' : confirm}
          </button>
        </footer>
      </form>
    </dialog>
  );
}

function prevent(event: Event): void {
  event.preventDefault();
}

/** Ignores the second click of a double click, which after a conflict would overwrite the key. */
function preventRepeat(event: MouseEvent): void {
  if (event.detail > 1) event.preventDefault();
}

function Failure({ error }: { error: Error }) {
  if (!(error instanceof ApiError && error.isOutcomeUnknown)) {
    return <Notice tone="critical">{error.message}</Notice>;
  }
  return (
    <Notice tone="warning">
      <strong>The outcome is unknown: the change may have been applied.</strong> {error.message}
    </Notice>
  );
}
