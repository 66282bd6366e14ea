// Merges a backup's policy into a cluster's. No permission or token is removed, so whoever runs
// the restore keeps access. The merge is a single pass, because a policy may have 40,000 items.

import { MatrixError } from '../kernel/errors.ts';
import { addCutoffs } from './certificate-cutoffs.ts';
import {
  type Policy,
  permissionKey,
  type Role,
  type TokenRecord,
  tokenId,
  type User,
} from './policy.ts';
import { checkCounts } from './policy-limits.ts';

type PolicyItems = Omit<Policy, 'revision'>;

/** Returns `policy` itself if it has all items. Lists stay sorted. Expired tokens are skipped. */
export function mergePolicy(
  policy: Policy,
  { added, wallMs }: { readonly added: PolicyItems; readonly wallMs: number },
): Policy {
  const roles = mergeItems(policy.roles, { added: added.roles, idOf: nameOf, join: joinRoles });
  const users = mergeItems(policy.users, { added: added.users, idOf: nameOf, join: joinUsers });
  const valid = added.tokens.filter(({ expiresAt }) => expiresAt > wallMs);
  const tokens = mergeItems<TokenRecord>(policy.tokens, {
    added: valid,
    idOf: tokenId,
    join: (token, known) => known ?? token,
  });
  requireAll('Role', { names: added.users.flatMap((user) => user.roles), among: roles });
  requireAll('User', { names: valid.map(({ user }) => user), among: users });
  const isSame = roles === policy.roles && users === policy.users && tokens === policy.tokens;
  const merged = isSame ? policy : { ...policy, roles, users, tokens };
  return addCutoffs(merged, { added: added.cutoffs ?? [], wallMs });
}

interface Merge<Item> {
  readonly added: readonly Item[];
  readonly idOf: (item: Item) => string;
  /** Returns `known` itself if the item adds nothing to it. */
  readonly join: (item: Item, known: Item | undefined) => Item;
}

function mergeItems<Item>(
  items: readonly Item[],
  { added, idOf, join }: Merge<Item>,
): readonly Item[] {
  const byId = new Map(items.map((item) => [idOf(item), item]));
  for (const item of added) byId.set(idOf(item), join(item, byId.get(idOf(item))));
  const merged = [...byId].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, item]) => item);
  return merged.every((item, at) => item === items[at]) ? items : merged;
}

function joinRoles({ name, permissions: granted }: Role, known: Role | undefined): Role {
  const all = [...(known?.permissions ?? []), ...granted];
  const permissions = [...new Map(all.map((one) => [permissionKey(one), one])).values()];
  if (permissions.length === known?.permissions.length) return known;
  checkCounts({ name, permissions });
  return { name, permissions };
}

function joinUsers({ name, roles: granted }: User, known: User | undefined): User {
  const roles = [...new Set([...(known?.roles ?? []), ...granted])].sort();
  if (roles.length === known?.roles.length) return known;
  checkCounts({ name, roles });
  return { name, roles };
}

function requireAll(
  kind: 'Role' | 'User',
  { names, among }: { readonly names: readonly string[]; readonly among: readonly (Role | User)[] },
): void {
  const known = new Set(among.map(nameOf));
  const missing = names.find((name) => !known.has(name));
  if (missing === undefined) return;
  throw new MatrixError('NOT_FOUND', `${kind} ${missing} is referenced, but does not exist`);
}

function nameOf({ name }: Role | User): string {
  return name;
}
