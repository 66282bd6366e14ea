// Validates JSON from an external source (a node, a file, another program). Errors name the invalid
// field. Unknown fields are ignored, because newer releases may add fields.

export type JsonObject = Readonly<Record<string, unknown>>;

export function parseObject(text: string): JsonObject {
  const value: unknown = JSON.parse(text);
  if (!isObject(value)) throw new Error('it is not a JSON object');
  return value;
}

/** Returns an empty object if the text is not a JSON object, such as a proxy's error page. */
export function parseObjectOrEmpty(text: string): JsonObject {
  try {
    return parseObject(text);
  } catch {
    return {};
  }
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function stringIn(object: JsonObject, name: string): string {
  const value = object[name];
  if (typeof value === 'string') return value;
  throw new Error(`"${name}" is not a string`);
}

export function numberIn(object: JsonObject, name: string): number {
  const value = object[name];
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  throw new Error(`"${name}" is not a non-negative integer`);
}

export function fractionIn(object: JsonObject, name: string): number {
  const value = object[name];
  if (typeof value === 'number' && value >= 0) return value;
  throw new Error(`"${name}" is not a non-negative number`);
}

export function booleanIn(object: JsonObject, name: string): boolean {
  const value = object[name];
  if (typeof value === 'boolean') return value;
  throw new Error(`"${name}" is not a boolean`);
}

export function objectIn(object: JsonObject, name: string): JsonObject {
  const value = object[name];
  if (isObject(value)) return value;
  throw new Error(`"${name}" is not an object`);
}

export function objectsIn(object: JsonObject, name: string): readonly JsonObject[] {
  const value: unknown = object[name];
  if (!Array.isArray(value)) throw new Error(`"${name}" is not an array`);
  return value.map((item: unknown) => {
    if (!isObject(item)) throw new Error(`"${name}" contains an item that is not an object`);
    return item;
  });
}

export function stringsIn(object: JsonObject, name: string): readonly string[] {
  const value: unknown = object[name];
  if (Array.isArray(value) && value.every((item) => typeof item === 'string')) return value;
  throw new Error(`"${name}" is not an array of strings`);
}

export function numbersIn(object: JsonObject, name: string): readonly number[] {
  const value: unknown = object[name];
  if (Array.isArray(value) && value.every((item) => typeof item === 'number')) return value;
  throw new Error(`"${name}" is not an array of numbers`);
}
