// What the user may do. It only decides what the console offers: the node checks every request.

import type { Identity } from '../../lib/api/admin/auth.ts';
import { type Bytes, base64Bytes, toLatin1, utf8 } from './bytes.ts';

export interface Access {
  /** Absent if authentication is off. */
  readonly user?: { readonly name: string; readonly hasToken: boolean };
  readonly hasPermissions: boolean;
  readonly canMonitor: boolean;
  readonly canAdminister: boolean;
  /** In key order. No prefix starts with another one. */
  readonly readable: readonly Bytes[];
  readonly writable: readonly Bytes[];
  /** The keyspaces that the user's permissions name, in order. They need not exist. */
  readonly keyspaces: readonly string[];
  readonly hasAllKeyspaces: boolean;
}

export function accessOf(identity: Identity): Access {
  if (!identity.authEnabled) {
    const all = [new Uint8Array()];
    return {
      hasPermissions: true,
      canMonitor: true,
      canAdminister: true,
      readable: all,
      writable: all,
      keyspaces: [],
      hasAllKeyspaces: true,
    };
  }
  const { user, method, roles, permissions } = identity;
  const has = (wanted: string): boolean => permissions.some(({ type }) => type === wanted);
  const prefixes = (wanted: string): readonly Bytes[] =>
    permissions
      .filter(({ type }) => type === wanted)
      .map(({ prefix = '', encoding }) => (encoding ? base64Bytes : utf8)(prefix))
      .sort((a, b) => (toLatin1(a) < toLatin1(b) ? -1 : 1))
      .filter((prefix, at, sorted) => !covers(sorted.slice(0, at), prefix));
  return {
    user: { name: user, hasToken: method !== 'certificate' },
    hasPermissions: permissions.length > 0,
    canMonitor: has('monitor') || has('admin'),
    canAdminister: has('admin'),
    readable: prefixes('read'),
    writable: prefixes('write'),
    keyspaces: [...new Set(permissions.flatMap(({ name }) => name ?? []))].sort(),
    // Only a superuser's certificate has this permission without a role.
    hasAllKeyspaces: has('admin') && roles.length === 0,
  };
}

export function coversKeyspace({ keyspaces, hasAllKeyspaces }: Access, name: string): boolean {
  return hasAllKeyspaces || keyspaces.includes(name);
}

/** True if `key`, which may itself be a prefix, starts with one of the prefixes. */
export function covers(prefixes: readonly Bytes[], key: Bytes): boolean {
  return prefixes.some((prefix) => prefix.every((byte, at) => key[at] === byte));
}
