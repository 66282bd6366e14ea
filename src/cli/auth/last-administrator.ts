// Warns before a change leaves the cluster without an administrator. It does not ask, because that
// would block scripts, and an admin certificate can undo the change.

import { type Policy, SERVICE_ACCOUNT_PREFIX } from '../../lib/auth/policy.ts';
import { applyChange } from '../../lib/auth/policy-change.ts';
import type { PolicyChange } from '../../lib/auth/policy-service.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import type { Terminal } from '../output/terminal.ts';

const REMEDY = '`mkv certs admin` creates one with the key of the authority';

export function warnOfLastAdministrator(
  terminal: Terminal,
  { policy, changes }: { readonly policy: Policy; readonly changes: readonly PolicyChange[] },
): void {
  const wallMs = Date.now();
  let changed = policy;
  try {
    for (const change of changes) changed = applyChange(changed, { change, wallMs });
  } catch (error) {
    // The node rejects the change too, and gives the reason.
    if (error instanceof MatrixError) return;
    throw error;
  }
  const [before, after] = [administratorsOf(policy, wallMs), administratorsOf(changed, wallMs)];
  if (before.all.length > 0 && after.all.length === 0) {
    terminal.note(
      `Warning: removing the last administrator (${before.all.join(', ')}). Only an admin certificate can manage the cluster afterwards: ${REMEDY}`,
    );
  } else if (before.withToken.length > 0 && after.withToken.length === 0) {
    terminal.note(
      `Warning: removing the access of the last administrator with a valid token (${before.withToken.join(', ')}). Managing the cluster then needs a user or admin certificate: ${REMEDY}`,
    );
  }
}

/** `withToken` includes service accounts. The policy does not show who has a certificate. */
function administratorsOf(
  { users, roles, tokens }: Policy,
  wallMs: number,
): Readonly<Record<'all' | 'withToken', readonly string[]>> {
  const adminRoles = new Set(
    roles
      .filter(({ permissions }) => permissions.some(({ type }) => type === 'admin'))
      .map(({ name }) => name),
  );
  const all = users
    .filter((user) => user.roles.some((role) => adminRoles.has(role)))
    .map(({ name }) => name);
  const holders = new Set(
    tokens.filter(({ expiresAt }) => expiresAt > wallMs).map(({ user }) => user),
  );
  const hasToken = (name: string): boolean =>
    holders.has(name) || name.startsWith(SERVICE_ACCOUNT_PREFIX);
  return { all, withToken: all.filter(hasToken) };
}
