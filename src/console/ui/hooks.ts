// Connects components to the browser: polling, one-time requests, element sizes and the theme.

import type { RefObject } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { asError, type Polled, Poller, type PollSource } from '../model/poller.ts';

export type Theme = 'light' | 'dark';

export type ThemeSwitch = readonly [theme: Theme, toggle: () => void];

export interface Live<T> extends Polled<T> {
  /** True if the last poll failed, or the data grew old while the tab was hidden. */
  readonly isStale: boolean;
  readonly refresh: () => void;
}

export interface Loaded<T> {
  readonly data?: T;
  readonly error?: Error;
  /** False while the result belongs to a previous `load`. */
  readonly isDone: boolean;
}

const THEME_KEY = 'matrixkv-theme';
const HIDDEN_FRESH_MS = 10_000;

/** Polls while the tab is visible. `source` must keep its identity. */
export function usePoll<T>(source: PollSource<T>, isEnabled = true): Live<T> {
  const [state, setState] = useState<Polled<T> & { isOld?: boolean }>({});
  const poller = useMemo(() => new Poller(source, setState), [source]);
  useLayoutEffect(() => {
    const follow = (): void => {
      poller.setActive(isEnabled && !document.hidden);
      const oldMs = Date.now() - HIDDEN_FRESH_MS;
      setState((last) => ({ ...last, isOld: (last.updatedAtMs ?? Infinity) < oldMs }));
    };
    follow();
    document.addEventListener('visibilitychange', follow);
    return () => {
      document.removeEventListener('visibilitychange', follow);
      poller.setActive(false);
    };
  }, [poller, isEnabled]);
  const isStale = state.error !== undefined || state.isOld === true;
  return { ...state, isStale, refresh: () => poller.refresh() };
}

/**
 * Calls `load` whenever its identity or `revision` changes. The last result stays until the next
 * one arrives. A new revision waits for the call in flight, so a slow node still shows results.
 */
export function useLoad<T>(
  load: (previous: T | undefined) => Promise<T>,
  revision: number,
): Loaded<T> {
  const [state, setState] = useState<{
    data?: T;
    error?: Error;
    load?: unknown;
    revision?: number;
  }>({});
  const running = useRef<unknown>(undefined);
  useEffect(() => {
    if (running.current === load || (state.load === load && state.revision === revision)) return;
    running.current = load;
    const end = (result: { data: T } | { error: Error }): void => {
      if (running.current !== load) return;
      running.current = undefined;
      setState({ ...result, load, revision });
    };
    load(state.data).then(
      (data) => end({ data }),
      (error) => end({ error: asError(error) }),
    );
  }, [load, revision, state]);
  return { ...state, isDone: state.load === load };
}

export function useIsVisible(): boolean {
  const [isVisible, setVisible] = useState(!document.hidden);
  useLayoutEffect(() => {
    const follow = (): void => setVisible(!document.hidden);
    document.addEventListener('visibilitychange', follow);
    return () => document.removeEventListener('visibilitychange', follow);
  }, []);
  return isVisible;
}

export function useWidth(element: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => setWidth(element.current?.clientWidth ?? 0));
    if (element.current !== null) observer.observe(element.current);
    return () => observer.disconnect();
  }, [element]);
  return width;
}

/** Follows the system until the user picks the other theme. */
export function useTheme(): ThemeSwitch {
  const media = useMemo(() => matchMedia('(prefers-color-scheme: dark)'), []);
  // Chromium skips the change event if a render reads `matches` first.
  const [isSystemDark, setSystemDark] = useState(() => media.matches);
  const [choice, setChoice] = useState(() => withStorage((storage) => storage.getItem(THEME_KEY)));
  media.onchange = () => setSystemDark(media.matches);
  const system = isSystemDark ? 'dark' : 'light';
  const theme = choice === 'light' || choice === 'dark' ? choice : system;
  // Set during render: an effect would run after the children have read the canvas colours.
  if (document.documentElement.className !== theme) document.documentElement.className = theme;
  const toggle = (): void => {
    const other = theme === 'dark' ? 'light' : 'dark';
    const next = other === system ? 'system' : other;
    withStorage((storage) => storage.setItem(THEME_KEY, next));
    setChoice(next);
  };
  return [theme, toggle];
}

/** The value of a CSS custom property in the current theme. */
export function themeValue(name: string): string {
  return getComputedStyle(document.documentElement).getPropertyValue(`--${name}`);
}

/** A browser that blocks site data throws at any access to the storage. */
export function withStorage<T>(use: (storage: Storage) => T): T | undefined {
  try {
    return use(localStorage);
  } catch {
    return undefined;
  }
}
