// Kubernetes' strategic merge patch, with the directives `$patch: replace` and `$patch: delete`.
// Unlike there, new list items come last, because a variable can refer only to earlier ones.

import { isObject, type JsonObject } from '../../kernel/json-reader.ts';

/** Returns the field that identifies the items of a list, or undefined if the list is atomic. */
export type MergeKeyOf = (field: string, patch: readonly unknown[]) => string | undefined;

const DIRECTIVE = '$patch';

/** Merges objects recursively and lists by key. `null` deletes a field, and the rest replaces. */
export function strategicMerge(base: JsonObject, patch: JsonObject, keyOf: MergeKeyOf): JsonObject {
  const { [DIRECTIVE]: directive, ...fields } = patch;
  if (directive === 'delete') return {};
  const result: Record<string, unknown> = directive === 'replace' ? {} : { ...base };
  for (const [name, value] of Object.entries(fields)) {
    const below = result[name];
    if (value === null) delete result[name];
    else if (isObject(value)) {
      result[name] = strategicMerge(isObject(below) ? below : {}, value, keyOf);
    } else if (Array.isArray(value)) {
      const key = keyOf(name, value);
      const items = Array.isArray(below) ? below.filter(isObject) : [];
      result[name] = key === undefined ? value : mergeList(items, value, { key, keyOf });
    } else result[name] = value;
  }
  return result;
}

function mergeList(
  base: readonly JsonObject[],
  patch: readonly unknown[],
  { key, keyOf }: { readonly key: string; readonly keyOf: MergeKeyOf },
): readonly unknown[] {
  // Kubernetes rejects an item without its key. Earlier releases matched it by name.
  const matches = (item: JsonObject, change: JsonObject): boolean => {
    const field = key in change ? key : 'name';
    return field in change && item[field] === change[field];
  };
  const directed = (directive: string | undefined): readonly JsonObject[] =>
    patch.filter(isObject).filter((item) => item[DIRECTIVE] === directive);
  const kept = (directed('replace').length > 0 ? [] : base).filter(
    (item) => !directed('delete').some((change) => matches(item, change)),
  );
  const changes = directed(undefined);
  const matched = kept.map((item) => changes.find((change) => matches(item, change)));
  return [
    ...kept.map((item, index) => strategicMerge(item, matched[index] ?? {}, keyOf)),
    ...changes
      .filter((change) => !matched.includes(change))
      .map((change) => strategicMerge({}, change, keyOf)),
    // The API server names what is wrong with these.
    ...patch.filter((item) => !isObject(item) || !KNOWN_DIRECTIVES.includes(item[DIRECTIVE])),
  ];
}

const KNOWN_DIRECTIVES: readonly unknown[] = [undefined, 'replace', 'delete'];
