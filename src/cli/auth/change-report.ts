// Reports a change of users, roles or tokens.

import type { ChangeResult } from '../../lib/api/admin/auth.ts';
import { type GlobalOptions, printJson } from '../command-context.ts';
import type { Terminal } from '../output/terminal.ts';

export interface ChangeReport extends Pick<GlobalOptions, 'output'> {
  /** The response to the last request of the change. Its revision includes the earlier ones. */
  readonly response: ChangeResult;
  readonly text: string;
}

export function reportChange(terminal: Terminal, { output, response, text }: ChangeReport): void {
  if (output === 'json') printJson(terminal, response);
  else terminal.out(`OK, ${text}\n`);
  warnOfPendingNodes(terminal, response);
}

export function warnOfPendingNodes(terminal: Terminal, { pendingNodes }: ChangeResult): void {
  if (pendingNodes.length === 0) return;
  terminal.note(
    `Warning: not yet confirmed by ${pendingNodes.join(', ')}. A node that cannot reach Prophet keeps ` +
      'the previous permissions for up to its --auth-max-age',
  );
}
