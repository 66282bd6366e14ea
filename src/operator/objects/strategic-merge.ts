// Kubernetes' strategic merge patch, with the directives `$patch: replace` and `$patch: delete`.
// Unlike in Kubernetes, new list items come last: an env variable can refer only to earlier ones.

import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';

/** For each list that is merged, the field that identifies its items. Other lists are atomic. */
export type MergeKeys = ReadonlyMap<string, string>;

const DIRECTIVE = '$patch';
const KNOWN_DIRECTIVES: readonly unknown[] = [undefined, 'replace', 'delete'];

/** Merges objects recursively and lists by key. `null` deletes a field. Other values replace it. */
export function strategicMerge(base: JsonObject, patch: JsonObject, keys: MergeKeys): JsonObject {
  const { [DIRECTIVE]: directive, ...fields } = patch;
  if (directive === 'delete') return {};
  const result: Record<string, unknown> = directive === 'replace' ? {} : { ...base };
  for (const [name, value] of Object.entries(fields)) {
    const below = result[name];
    if (value === null) delete result[name];
    else if (isObject(value)) {
      result[name] = strategicMerge(isObject(below) ? below : {}, value, keys);
    } else if (Array.isArray(value)) {
      const key = keys.get(name);
      const items = Array.isArray(below) ? below.filter(isObject) : [];
      result[name] = key === undefined ? value : mergeList(items, value, { key, keys });
    } else result[name] = value;
  }
  return result;
}

function mergeList(
  base: readonly JsonObject[],
  patch: readonly unknown[],
  { key, keys }: { readonly key: string; readonly keys: MergeKeys },
): readonly unknown[] {
  // Unlike in Kubernetes, an item without its key is matched by name.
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
    ...kept.map((item, index) => strategicMerge(item, matched[index] ?? {}, keys)),
    ...changes
      .filter((change) => !matched.includes(change))
      .map((change) => strategicMerge({}, change, keys)),
    // Pass invalid items through, so that the API server reports what is wrong with them.
    ...patch.filter((item) => !isObject(item) || !KNOWN_DIRECTIVES.includes(item[DIRECTIVE])),
  ];
}
