// The form in the header of a card, and the polling of a lease or lock that it names.

import { useLayoutEffect, useState } from 'preact/hooks';
import type { PollSource } from '../model/poller.ts';
import { KeyInput } from './elements.tsx';

interface LookupProps {
  readonly label: string;
  readonly action: string;
  readonly value: string;
  readonly onSubmit: (value: string) => void;
}

const POLL_MS = 2_000;

export function Lookup({ label, action, value, onSubmit }: LookupProps) {
  const [text, setText] = useState(value);
  useLayoutEffect(() => setText(value), [value]);
  const submit = (event: Event): void => {
    event.preventDefault();
    onSubmit(text);
  };
  return (
    <form onSubmit={submit}>
      <KeyInput aria-label={label} placeholder={label} value={text} onInput={setText} />
      <button type="submit">{action}</button>
    </form>
  );
}

/** Leases and locks are polled, because a watch does not report renewals. */
export function polling<T>(load: () => Promise<T>): PollSource<T> {
  return { load, intervalMs: () => POLL_MS };
}
