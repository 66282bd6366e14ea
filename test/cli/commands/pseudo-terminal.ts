// An interactive shell on a real terminal, through the `script` program of util-linux.

import { spawn, spawnSync } from 'node:child_process';
import type { TestContext } from 'node:test';
import { until } from '../../harness/until.ts';

export const NEEDS_TERMINAL = {
  skip:
    (process.platform !== 'linux' || spawnSync('script', ['--version']).status !== 0) &&
    'This test needs Linux and the script program',
};

export interface TerminalShell {
  type(keys: string): void;
  /** Waits for output after the previous match, and returns the text up to the end of this one. */
  expect(pattern: RegExp): Promise<string>;
  /** Closes the terminal, as a lost SSH connection does. */
  hangUp(): void;
}

export function openShell(context: TestContext, environment: NodeJS.ProcessEnv): TerminalShell {
  const shell = 'stty -echo; exec bash --norc --noediting -i';
  const script = spawn('script', ['-qc', shell, '/dev/null'], {
    env: { ...process.env, ...environment, HISTFILE: '' },
  });
  context.after(() => script.kill('SIGKILL'));
  let unread = '';
  script.stdout.on('data', (chunk: Buffer) => {
    unread += chunk.toString();
  });
  return {
    type: (keys) => void script.stdin.write(keys),
    hangUp: () => void script.kill('SIGKILL'),
    expect: async (pattern) => {
      await until({ what: `the terminal shows ${pattern}`, withinMs: 60_000 }, () =>
        pattern.test(unread) ? '' : `more than: ${unread}`,
      );
      const match = pattern.exec(unread);
      const text = unread.slice(0, (match?.index ?? 0) + (match?.[0].length ?? 0));
      unread = unread.slice(text.length);
      return text;
    },
  };
}
