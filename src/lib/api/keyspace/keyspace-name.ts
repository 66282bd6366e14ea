// The name of a keyspace, and the key by which its shard is found. The shard ends right after that
// key. No shard changes its end, so the end identifies the keyspace.

import { concatBytes, type KeyRange, toMapKey, utf8 } from '../../kernel/bytes.ts';
import { invalid } from '../../kernel/errors.ts';
import { NATIVE_END } from '../../kernel/native-range.ts';

/** The keyspace of an etcd call that selects none. */
export const DEFAULT_KEYSPACE = 'default';

/** The name plus `-etcd`, which names the keyspace's Service, must fit a DNS label. */
export const KEYSPACE_NAME_LENGTH_MAX = 58;

export function isKeyspaceName(name: string): boolean {
  return name.length <= KEYSPACE_NAME_LENGTH_MAX && /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/.test(name);
}

export function checkKeyspaceName(name: string): string {
  if (isKeyspaceName(name)) return name;
  throw invalid(
    `A keyspace name must have 1 to ${KEYSPACE_NAME_LENGTH_MAX} lowercase letters, digits and hyphens, and must not start or end with a hyphen`,
  );
}

export function keyspaceKey(name: string): Uint8Array {
  return concatBytes(NATIVE_END, utf8(name));
}

export function isKeyspaceShard({ end }: Pick<KeyRange, 'end'>): boolean {
  return end.length > NATIVE_END.length;
}

/** The name of the shard's keyspace, or undefined for a shard of native keys. */
export function keyspaceOf(shard: Pick<KeyRange, 'end'>): string | undefined {
  return isKeyspaceShard(shard) ? toMapKey(shard.end.subarray(NATIVE_END.length, -1)) : undefined;
}
