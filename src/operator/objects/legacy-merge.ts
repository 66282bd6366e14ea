// How releases up to c3fd86d8 merged a user's pod template. It serves only to recognize and keep
// the templates of their pods.

import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';

type Named = JsonObject & { readonly name: string };

/** Merges objects recursively and lists of named items by name, and replaces the rest. */
export function legacyMerge(base: JsonObject, patch: JsonObject): JsonObject {
  const result: Record<string, unknown> = { ...base };
  for (const [name, value] of Object.entries(patch)) {
    const below = result[name];
    if (value === null) delete result[name];
    else if (isObject(value) && isObject(below)) result[name] = legacyMerge(below, value);
    else if (isNamedList(value) && isNamedList(below)) result[name] = mergeNamed(below, value);
    else result[name] = value;
  }
  return result;
}

function isNamedList(value: unknown): value is readonly Named[] {
  return (
    Array.isArray(value) &&
    value.length > 0 &&
    value.every((item: unknown) => isObject(item) && typeof item['name'] === 'string')
  );
}

function mergeNamed(base: readonly Named[], patch: readonly Named[]): readonly JsonObject[] {
  return [
    ...base.map((item) => legacyMerge(item, patch.find(({ name }) => name === item.name) ?? {})),
    ...patch.filter(({ name }) => !base.some((item) => item.name === name)),
  ];
}
