// Reads single fields of a spec. A field that is absent or has another type is undefined.

import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';
import type { ObjectKey } from '../kube/kube-client.ts';
import { parseKey } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;

const DURATION_UNITS: Readonly<Record<string, number>> = { s: 1_000, m: MINUTE_MS, h: HOUR_MS };

export function part(object: JsonObject, name: string): JsonObject {
  const value = object[name];
  return isObject(value) ? value : {};
}

export function list(object: JsonObject, name: string): readonly unknown[] {
  const value = object[name];
  return Array.isArray(value) ? value : [];
}

export function text(object: JsonObject, name: string): string | undefined {
  const value = object[name];
  return typeof value === 'string' && value !== '' ? value : undefined;
}

/** The MatrixKVCluster of a keyspace, backup or restore. A keyspace leaves it only by a move. */
export function clusterNameOf(resource: KubeObject): string {
  const nameIn = (name: string): string | undefined => text(part({ ...resource }, name), 'cluster');
  return nameIn('status') ?? nameIn('spec') ?? '';
}

/** Resolves that name. Only a keyspace may name another namespace, as `NAMESPACE/NAME`. */
export function clusterKeyOf(resource: KubeObject): ObjectKey {
  const { name, namespace = resource.metadata.namespace } = parseKey(clusterNameOf(resource));
  return { namespace, name };
}

/** An integer is also a valid quantity, in bytes. */
export function quantity(object: JsonObject, name: string): string | undefined {
  return text(object, name) ?? count(object, name)?.toString();
}

export function count(object: JsonObject, name: string): number | undefined {
  const value = object[name];
  return typeof value === 'number' ? value : undefined;
}

/** Reads a duration such as `90s` or `1h30m` as milliseconds. `path` ends in the field's name. */
export function duration(object: JsonObject, path: string): number | undefined {
  const value = text(object, path.slice(path.lastIndexOf('.') + 1));
  if (value === undefined) return undefined;
  const parts = [...value.matchAll(/(\d+)([smh])/g)];
  if (parts.map(([match]) => match).join('') !== value) {
    return fail(`${path} is ${value}: use a duration such as 90s, 5m or 1h30m`);
  }
  return parts.reduce((sum, [, n, unit]) => sum + Number(n) * (DURATION_UNITS[unit ?? ''] ?? 0), 0);
}

export function fail(message: string): never {
  throw new Error(message);
}
