// Shows the lifetime of a key, and lets the editor choose the next one.

import { useEffect, useState } from 'preact/hooks';
import { formatTtl, type Lifetime, type LifetimeDraft, modesFor } from '../model/lifetime.ts';
import { Choice, KeyInput, Notice } from '../ui/elements.tsx';

export function LifetimeTag({ lifetime: { expiresAtMs, isLeased } }: { lifetime: Lifetime }) {
  if (expiresAtMs !== undefined) return <Countdown expiresAtMs={expiresAtMs} />;
  return isLeased ? (
    <span class="lifetime" title="The key is deleted when its lease ends">
      leased
    </span>
  ) : null;
}

function Countdown({ expiresAtMs }: { expiresAtMs: number }) {
  const [, setTick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTick((tick) => tick + 1), 1_000);
    return () => clearInterval(timer);
  }, []);
  const remainingMs = expiresAtMs - Date.now();
  return (
    <span class="lifetime" title="The approximate time until it expires">
      {remainingMs > 0 ? `TTL ${formatTtl(remainingMs)}` : 'expiring'}
    </span>
  );
}

interface LifetimeFieldProps {
  /** The lifetime that saving replaces. */
  readonly stored: Lifetime;
  readonly draft: LifetimeDraft;
  readonly onChange: (draft: LifetimeDraft) => void;
}

export function LifetimeField({ stored, draft, onChange }: LifetimeFieldProps) {
  const { mode, text } = draft;
  return (
    <>
      <div class="toolbar lifetime-field">
        <span>
          Lifetime <LifetimeTag lifetime={stored} />
        </span>
        {mode === 'Set TTL' && (
          <KeyInput
            aria-label="TTL"
            placeholder="30 s, 15 min, 12 h"
            value={text}
            onInput={(typed) => onChange({ mode, text: typed })}
          />
        )}
        <Choice
          label="Lifetime"
          options={modesFor(stored)}
          value={mode}
          onChange={(chosen) => onChange({ mode: chosen, text })}
        />
      </div>
      <small>{effectOf(draft, stored)}</small>
      {stored.isLeased && mode !== 'Keep lease' && (
        <Notice tone="warning">
          Saving detaches the key from its lease, so the end of the lease no longer deletes it. If
          the key is a lock, its holder can no longer release it.
        </Notice>
      )}
    </>
  );
}

function effectOf({ mode }: LifetimeDraft, { expiresAtMs }: Lifetime): string {
  if (mode === 'Keep TTL') return 'Saving keeps the remaining TTL.';
  if (mode === 'Keep lease')
    return 'Saving keeps the lease. If the key is a lock, its holder loses it.';
  if (mode === 'Set TTL') return 'The TTL starts when you save.';
  const removal = expiresAtMs === undefined ? '' : 'Saving removes the TTL. ';
  return `${removal}The key stays until it is deleted.`;
}
