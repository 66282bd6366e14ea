// Signs in, and polls the user's permissions and the security warnings of the cluster.

import type { NodeHealth } from '../../lib/api/admin/activity.ts';
import type { AuthStatus, Identity } from '../../lib/api/admin/auth.ts';
import { type Access, accessOf } from '../model/access.ts';
import { securityWarnings } from '../model/health.ts';
import type { PollSource } from '../model/poller.ts';
import { request } from './request.ts';
import { storeToken } from './token.ts';

export const ACCESS: PollSource<Access> = {
  async load(previous) {
    const access = accessOf(await request<Identity>('auth/whoami'));
    // Reuse an equal object, because the key browser reloads whenever its identity changes.
    return previous && JSON.stringify(previous) === JSON.stringify(access) ? previous : access;
  },
  intervalMs: (access) => (access && !access.user ? 30_000 : 2_000),
};

export const WARNINGS: PollSource<readonly string[]> = {
  async load() {
    const [status, health] = await Promise.all([
      request<AuthStatus>('auth/status'),
      request<NodeHealth>('health'),
    ]);
    return securityWarnings(status.nodes, health);
  },
  // Poll slowly, because the node calls every other node for the status.
  intervalMs: () => 10_000,
};

/** Keeps the token only if the node accepts it. */
export async function signIn(token: string): Promise<void> {
  // fetch() reports an invalid header in the same way as a failed connection.
  if (!/^[!-~]+$/.test(token)) throw new Error('A token is one word of ASCII characters');
  await request('auth/whoami', { token });
  storeToken(token);
}
