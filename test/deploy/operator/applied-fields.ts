// Models as much of server-side apply as the operator's objects need. A manager owns the fields of
// its last apply. A field that it omits later is removed, unless another manager also owns it.
// Fields without an owner are kept.
//
// Assumptions about the real API server: maps are merged; lists are merged by the keys in their
// schema, and otherwise replaced; an apply that changes nothing keeps the version. The model has no
// schemas, so it neither rejects unknown fields nor fills in defaults.

import { isDeepStrictEqual } from 'node:util';
import { isObject, type JsonObject } from '../../../src/lib/kernel/json-reader.ts';

/** The merge keys of each list, by the list's name. */
const LIST_KEYS: Readonly<Record<string, readonly string[]>> = {
  conditions: ['type'],
  containers: ['name'],
  env: ['name'],
  imagePullSecrets: ['name'],
  initContainers: ['name'],
  ownerReferences: ['uid'],
  ports: ['containerPort', 'port', 'protocol'],
  stores: ['id'],
  topologySpreadConstraints: ['topologyKey', 'whenUnsatisfiable'],
  volumeMounts: ['mountPath'],
  volumes: ['name'],
};

type Path = readonly string[];

/** The paths of all fields in a configuration, parents before their children. */
export function fieldsOf(value: unknown, path: Path = []): readonly string[] {
  const own = path.length === 0 ? [] : [JSON.stringify(path)];
  return [
    ...own,
    ...partsOf(value, path).flatMap(([name, part]) => fieldsOf(part, [...path, name])),
  ];
}

export function applyFields(options: {
  readonly live: JsonObject;
  readonly applied: JsonObject;
  /** The fields of this manager's previous apply. */
  readonly named: readonly string[];
  /** The fields that other managers own. */
  readonly foreign: ReadonlySet<string>;
}): JsonObject {
  const { live, applied, named, foreign } = options;
  const still = new Set(fieldsOf(applied));
  const dropped = named.filter((field) => !still.has(field) && !foreign.has(field));
  let result: unknown = merged(live, applied, '');
  // Remove children first, so that a parent with fields of other managers is kept.
  for (const field of dropped.toReversed()) result = without(result, JSON.parse(field), '');
  return isObject(result) ? result : {};
}

function merged(live: unknown, applied: unknown, name: string): unknown {
  if (isObject(live) && isObject(applied)) {
    const parts = Object.entries(applied).map(([key, part]) => [key, merged(live[key], part, key)]);
    return { ...live, ...Object.fromEntries(parts) };
  }
  if (!isKeyed(applied, name) || !Array.isArray(live)) return applied;
  const rest = new Map(applied.map((item) => [itemName(item, name), item]));
  const kept = live.map((item) => {
    const key = itemName(item, name);
    if (!rest.has(key)) return item;
    const update = rest.get(key);
    rest.delete(key);
    return merged(item, update, '');
  });
  return [...kept, ...rest.values()];
}

function without(value: unknown, path: Path, name: string): unknown {
  const [head, ...tail] = path;
  if (head === undefined) return isEmpty(value) || !isContainer(value, name) ? undefined : value;
  if (isObject(value)) {
    const part = without(value[head], tail, head);
    const { [head]: _, ...others } = value;
    return part === undefined ? others : { ...value, [head]: part };
  }
  if (!isKeyed(value, name)) return value;
  return value.flatMap((item) => {
    if (itemName(item, name) !== head) return [item];
    if (tail.length > 0) return [without(item, tail, '')].filter(isObject);
    // If no other manager has fields in an item, only its keys are left.
    return Object.keys(item).every((key) => LIST_KEYS[name]?.includes(key)) ? [] : [item];
  });
}

function partsOf(value: unknown, path: Path): readonly (readonly [string, unknown])[] {
  const keys = LIST_KEYS[path.at(-2) ?? ''] ?? [];
  // An item keeps its keys as long as it exists.
  if (isObject(value)) return Object.entries(value).filter(([key]) => !keys.includes(key));
  const name = path.at(-1) ?? '';
  return isKeyed(value, name) ? value.map((item) => [itemName(item, name), item]) : [];
}

function isContainer(value: unknown, name: string): boolean {
  return isObject(value) || isKeyed(value, name);
}

function isEmpty(value: unknown): boolean {
  return isDeepStrictEqual(value, {}) || isDeepStrictEqual(value, []);
}

function isKeyed(value: unknown, name: string): value is readonly JsonObject[] {
  return Object.hasOwn(LIST_KEYS, name) && Array.isArray(value) && value.every(isObject);
}

function itemName(item: JsonObject, list: string): string {
  const keys = LIST_KEYS[list] ?? [];
  return keys.map((key) => `${key}=${item[key] ?? ''}`).join(',');
}
