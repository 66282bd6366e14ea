// Line icons on a grid of 16 pixels. Each tone has its own shape, so colour is never the only cue.

const CIRCLE = 'M8 1.75a6.25 6.25 0 1 0 0 12.5 6.25 6.25 0 0 0 0-12.5Z';

const PATHS = {
  good: `${CIRCLE}M5.5 8.2l1.8 1.8 3.2-3.8`,
  info: `${CIRCLE}M5.2 8h5.4M8.5 5.7 10.8 8l-2.3 2.3`,
  warning: 'M8 2 1.6 13.4h12.8ZM8 6.6v2.8M8 11.4v.1',
  critical: `${CIRCLE}M5.9 5.9l4.2 4.2m0-4.2-4.2 4.2`,
  neutral: `${CIRCLE}M5.5 8h5`,
  light:
    'M8 5.2a2.8 2.8 0 1 0 0 5.6 2.8 2.8 0 0 0 0-5.6ZM8 1.5v1m0 11v1M1.5 8h1m11 0h1M3.4 3.4l.7.7m7.8 7.8.7.7m0-9.2-.7.7m-7.8 7.8-.7.7',
  dark: 'M13.6 9.6A6 6 0 0 1 6.4 2.4a6 6 0 1 0 7.2 7.2Z',
  split: 'M8 2v12M5 5 2 8l3 3m6-6 3 3-3 3',
  move: 'M2.5 8h11M10 4.5 13.5 8 10 11.5',
  done: 'm3 8.5 3.2 3.2L13 4.5',
  node: 'M2.5 3h11v4h-11Zm0 6h11v4h-11ZM5 5h.1M5 11h.1',
  leader: 'm8 2 1.8 3.9 4.2.5-3.1 2.9.8 4.2L8 11.4l-3.7 2.1.8-4.2L2 6.4l4.2-.5Z',
} as const;

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { readonly name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
