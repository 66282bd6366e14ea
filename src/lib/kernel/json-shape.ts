// Declares a JSON object once, as a table of field readers that gives both its type and its check.

import { type JsonObject, objectIn, objectsIn, stringIn } from './json-reader.ts';

type Field<Value> = (object: JsonObject, name: string) => Value;
export type Shape = Readonly<Record<string, Field<unknown>>>;

type IfOptional<F, Yes, No> = F extends Field<NonNullable<unknown>> ? No : Yes;
export type JsonOf<S extends Shape> = {
  readonly [Name in keyof S as IfOptional<S[Name], never, Name>]: ReturnType<S[Name]>;
} & { readonly [Name in keyof S as IfOptional<S[Name], Name, never>]?: ReturnType<S[Name]> };

/** Makes every optional field required. */
export type Complete<Json> = { [Name in keyof Json]-?: NonNullable<Json[Name]> };

/** Returns `json` itself, with its unknown fields. Throws an Error that names an invalid field. */
export function checked<S extends Shape>(json: JsonObject, shape: S): JsonOf<S> {
  for (const [name, read] of Object.entries(shape)) read(json, name);
  // Each field has passed its reader.
  return json as JsonOf<S>;
}

export function optional<Value>(read: Field<Value>): Field<Value | undefined> {
  return (object, name) => (object[name] === undefined ? undefined : read(object, name));
}

export function objectOf<S extends Shape>(shape: S): Field<JsonOf<S>> {
  return (object, name) => checked(objectIn(object, name), shape);
}

export function listOf<S extends Shape>(shape: S): Field<readonly JsonOf<S>[]> {
  return (object, name) => objectsIn(object, name).map((item) => checked(item, shape));
}

/** Accepts any string, because a newer release may add a value. Callers need a default case. */
export function oneOf<Value extends string>(): Field<Value> {
  return stringIn as Field<Value>;
}
