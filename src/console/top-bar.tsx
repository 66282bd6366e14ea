// The bar above the sign-in form and all pages.

import type { ComponentChildren } from 'preact';
import type { ThemeSwitch } from './ui/hooks.ts';
import { Icon } from './ui/icon.tsx';

interface TopBarProps {
  readonly themeSwitch: ThemeSwitch;
  readonly clusterId?: string | undefined;
  readonly children?: ComponentChildren;
}

export function TopBar({ themeSwitch: [theme, toggleTheme], clusterId, children }: TopBarProps) {
  const other = theme === 'dark' ? 'light' : 'dark';
  return (
    <header class="top-bar">
      <div class="brand">
        <img src="icon.svg" alt="" width="22" height="22" />
        <strong>MatrixKV</strong>
        {clusterId && <span title="Cluster id">{clusterId}</span>}
      </div>
      {children}
      <button type="button" aria-label={`Switch to the ${other} theme`} onClick={toggleTheme}>
        <Icon name={other} />
      </button>
    </header>
  );
}
