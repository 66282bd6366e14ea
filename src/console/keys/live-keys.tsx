// Keeps the list and the open key current. Only the keys on the screen are watched, because a watch
// makes its shards write a history. A hidden tab watches nothing, because all tabs of a browser
// share six connections to a host.

import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { hasCode } from '../api/request.ts';
import { type Change, isWatchUnavailable, watchChanges, watchPath } from '../api/watch-api.ts';
import { toBase64 } from '../model/bytes.ts';
import { coalesce, type FeedState, startFeed } from '../model/change-feed.ts';
import { contains, type KeyRange } from '../model/key-range.ts';
import { type Loaded, useIsVisible, useLoad, withStorage } from '../ui/hooks.ts';
import { useSession } from '../ui/session.ts';

/** Connects the list or the open key to the page's watches. */
export interface LiveView {
  readonly isActive: boolean;
  readonly onShow: (range: KeyRange | undefined) => void;
}

interface LiveKeys {
  readonly list: LiveView;
  readonly detail: LiveView;
  /** Whether the last change of the open key that a watch has reported was an expiry. */
  readonly hasExpired: boolean;
  readonly isOn: boolean;
  readonly toggle: () => void;
  /** Undefined while nothing is watched. */
  readonly state: FeedState | undefined;
}

const LIVE_KEY = 'matrixkv-live-keys';
const RETRY_MS = 2_000;
const CONNECTING: FeedState = { type: 'connecting' };
const TONES = { connecting: 'neutral', live: 'good', retrying: 'warning', unavailable: 'neutral' };

export function useLiveKeys(): LiveKeys {
  const { reloadKeys } = useSession();
  const [isOn, setOn] = useState(
    () => withStorage((storage) => storage.getItem(LIVE_KEY)) !== 'off',
  );
  const isActive = useIsVisible() && isOn;
  const [page, setPage] = useState<KeyRange>();
  const [key, setKey] = useState<KeyRange>();
  const refresh = useMemo(() => coalesce(reloadKeys), []);
  const [hasExpired, setExpired] = useState(false);
  // A ref is needed, because a feed keeps the callback of the render that started it.
  const openKey = useRef<string>(undefined);
  openKey.current = key && toBase64(key.start);
  useLayoutEffect(() => setExpired(false), [openKey.current, isActive]);
  const onChange = (changes: readonly Change[]): void => {
    const last = changes.findLast((change) => change.key === openKey.current);
    if (last) setExpired(last.expired === true);
    refresh();
  };
  const isKeyOnPage = page && key && contains(page, key.start);
  const states = [
    useFeed(isActive ? page : undefined, onChange),
    useFeed(isActive && !isKeyOnPage ? key : undefined, onChange),
  ].filter((state) => state !== undefined);
  const toggle = (): void => {
    withStorage((storage) => storage.setItem(LIVE_KEY, isOn ? 'off' : 'on'));
    setOn(!isOn);
  };
  return {
    list: { isActive, onShow: setPage },
    detail: { isActive, onShow: setKey },
    hasExpired,
    isOn,
    toggle,
    state: states.find(({ type }) => type !== 'live') ?? states[0],
  };
}

/** Loads keys, and has their range watched. */
export function useLiveLoad<T extends { readonly range: KeyRange }>(
  load: (previous: T | undefined) => Promise<T>,
  { isActive, onShow }: LiveView,
): Loaded<T> {
  const loaded = useRetriedLoad(load, isActive);
  const { data } = loaded;
  useLayoutEffect(() => {
    onShow(data?.range);
    return () => onShow(undefined);
  }, [data]);
  return loaded;
}

/** Retries on a timer, because a failed read has no range whose watch could trigger a reload. */
export function useRetriedLoad<T>(
  load: (previous: T | undefined) => Promise<T>,
  isActive: boolean,
): Loaded<T> {
  const { keysRevision } = useSession();
  const [retries, setRetries] = useState(0);
  const loaded = useLoad(load, keysRevision + retries);
  const { error } = loaded;
  useLayoutEffect(() => {
    if (!isActive || error === undefined || hasCode(error, 'ETCD_DENIED')) return undefined;
    const timer = setTimeout(() => setRetries((count) => count + 1), RETRY_MS);
    return () => clearTimeout(timer);
  }, [isActive, error]);
  return loaded;
}

/** The state survives a change of the range, which on a busy page happens at every refresh. */
function useFeed(
  range: KeyRange | undefined,
  onChange: (changes: readonly Change[]) => void,
): FeedState | undefined {
  const [state, onState] = useState(CONNECTING);
  const path = range && watchPath(range);
  useLayoutEffect(() => {
    if (path === undefined) return onState(CONNECTING);
    const watch = (signal: AbortSignal) => watchChanges(path, signal);
    return startFeed({ watch, isLasting: isWatchUnavailable, onChange, onState });
  }, [path]);
  return range && state;
}

export function LiveSwitch({ live: { isOn, toggle, state } }: { live: LiveKeys }) {
  return (
    <div class="live">
      <button type="button" role="switch" aria-checked={isOn} onClick={toggle}>
        <span class={`dot ${TONES[state?.type ?? 'connecting']}`} />
        Live updates
      </button>
      <small>{isOn ? describe(state) : 'Off'}</small>
    </div>
  );
}

function describe(state: FeedState | undefined): string {
  if (state === undefined) return 'Waiting for keys';
  if (!('reason' in state)) return state.type === 'live' ? 'On' : 'Connecting…';
  return `${state.type === 'retrying' ? 'Reconnecting' : 'Unavailable'}: ${state.reason}`;
}
