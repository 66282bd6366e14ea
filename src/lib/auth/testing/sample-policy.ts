// Sample values for tests of the policy's storage and encodings.

import { EMPTY_POLICY, type Permission, type Policy, type TokenRecord } from '../policy.ts';
import { applyChange } from '../policy-change.ts';
import { fitsSizeLimit } from '../policy-limits.ts';
import type { PolicyChange } from '../policy-service.ts';
import { hashToken } from '../token-secret.ts';

export const DAY_MS = 24 * 3_600_000;

export function onPrefix(type: 'read' | 'write', prefix: string): Permission {
  return { type, prefix: new TextEncoder().encode(prefix) };
}

/** A token of the user `app`, valid from 1970 until 2079. */
export function sampleToken(secret: string, changes: Partial<TokenRecord> = {}): TokenRecord {
  const times = { createdAt: 0, expiresAt: 40_000 * DAY_MS };
  return { hash: hashToken(secret), user: 'app', description: 'Grüße', ...times, ...changes };
}

const BINARY: Permission = { type: 'write', prefix: Uint8Array.of(0xff, 0) };
const KEYSPACE: Permission = { type: 'keyspace', name: 'shop' };

/** Every type of change, in an order in which each one succeeds. */
export const SAMPLE_CHANGES: readonly PolicyChange[] = [
  {
    type: 'grant-permissions',
    role: {
      name: 'shop',
      permissions: [onPrefix('read', ''), BINARY, KEYSPACE, { type: 'admin' }],
    },
  },
  { type: 'grant-permissions', role: { name: 'ops', permissions: [{ type: 'monitor' }] } },
  { type: 'grant-permissions', role: { name: 'Old', permissions: [] } },
  { type: 'grant-roles', user: { name: 'app', roles: ['shop', 'ops', 'Old'] } },
  { type: 'grant-roles', user: { name: 'system:serviceaccount:a:b', roles: ['ops'] } },
  { type: 'grant-roles', user: { name: 'bob', roles: [] } },
  { type: 'create-token', token: sampleToken('one') },
  { type: 'create-token', token: sampleToken('two') },
  { type: 'create-token', token: sampleToken('three') },
  { type: 'create-token', token: sampleToken('four', { user: 'bob' }) },
  { type: 'revoke-permissions', role: { name: 'shop', permissions: [{ type: 'admin' }] } },
  { type: 'revoke-roles', user: { name: 'app', roles: ['ops'] } },
  { type: 'delete-token', id: hashToken('two').slice(0, 16) },
  { type: 'delete-user', name: 'bob' },
  { type: 'delete-role', name: 'Old' },
];

export const SAMPLE_POLICY: Policy = SAMPLE_CHANGES.reduce(
  (policy, change) => applyChange(policy, { change, wallMs: 0 }),
  EMPTY_POLICY,
);

/** The sample policy with so many more tokens that not even one more fits. */
export function fullPolicy(changes: Partial<TokenRecord> = {}): Policy {
  const template = sampleToken('filler', { ...changes, description: '' });
  const fillers = Array.from({ length: 50_000 }, (_, at) => {
    return { ...template, hash: at.toString(16).padStart(16, '0').padEnd(64, '0') };
  });
  const withFillers = (count: number): Policy => {
    return { ...SAMPLE_POLICY, tokens: [...fillers.slice(0, count), ...SAMPLE_POLICY.tokens] };
  };
  let count = 0;
  for (let step = 2 ** 15; step >= 1; step /= 2) {
    if (fitsSizeLimit(withFillers(count + step))) count += step;
  }
  return withFillers(count);
}
