// The fields of a manifest's header that say that a backup holds less than its whole cluster.

import { isKeyspaceName } from '../../api/keyspace/keyspace-name.ts';
import {
  booleanIn,
  type JsonObject,
  numberIn,
  objectsIn,
  stringIn,
  stringsIn,
} from '../../kernel/json-reader.ts';
import type { ManifestBody } from './manifest-body.ts';

/** The end of the year 9999. */
const TIME_MAX = 253_402_300_799_999;

export interface Scope {
  /** Present if the backup has nothing but these keyspaces: no shards, and an empty policy. */
  readonly onlyKeyspaces?: readonly KeyspaceMoment[] | undefined;
  /** The keyspaces that the backup should have, but could not read. Absent if there are none. */
  readonly missingKeyspaces?: readonly string[] | undefined;
  /**
   * Set if a cluster backup got no cluster snapshot. `onlyKeyspaces` is set too, so a release
   * that ignores this field neither restores a cluster from it nor prunes a complete one for it.
   */
  readonly missingNativeKeys?: true | undefined;
}

/** A revision of a keyspace, and a time by which all changes up to it had happened. */
export interface Mark {
  readonly revision: number;
  /** Milliseconds since 1970. */
  readonly at: number;
  /** See KeyspaceHead. Only the marks of a continuous backup in format 7 have it. */
  readonly configTag?: string | undefined;
}

export interface KeyspaceMoment extends Omit<Mark, 'configTag'> {
  readonly name: string;
  /** See KeyspaceHead. */
  readonly historyId: string;
}

/** The keyspaces that the user chose. Undefined for a backup of the cluster, complete or not. */
export function chosenKeyspaces(scope: Scope): readonly string[] | undefined {
  return scope.missingNativeKeys ? undefined : scope.onlyKeyspaces?.map(({ name }) => name);
}

/** Throws an Error that says what is invalid, like the functions below. */
export function readScope(header: JsonObject): Scope {
  return {
    ...('onlyKeyspaces' in header && {
      onlyKeyspaces: objectsIn(header, 'onlyKeyspaces').map(readMoment),
    }),
    ...('missingKeyspaces' in header && {
      missingKeyspaces: stringsIn(header, 'missingKeyspaces').map(checkName),
    }),
    ...('missingNativeKeys' in header &&
      booleanIn(header, 'missingNativeKeys') && { missingNativeKeys: true }),
  };
}

export function checkScope({ onlyKeyspaces }: Scope, { shards, keyspaces }: ManifestBody): void {
  if (onlyKeyspaces === undefined) {
    if (shards.length === 0) throw new Error('it has no shards');
    return;
  }
  const [listed, held] = [onlyKeyspaces, keyspaces].map((list) =>
    list.map(({ name, revision }) => `${name} ${revision}`).join(),
  );
  if (shards.length > 0 || listed !== held) throw new Error('"onlyKeyspaces" is not its content');
}

export function timeIn(json: JsonObject, field: string): number {
  const time = numberIn(json, field);
  if (time > TIME_MAX) throw new Error(`"${field}" is not a time`);
  return time;
}

export function idIn(json: JsonObject, field: string): string {
  const id = stringIn(json, field);
  if (!/^[0-9a-f]{16}$/.test(id)) throw new Error(`"${field}" is invalid`);
  return id;
}

function readMoment(json: JsonObject): KeyspaceMoment {
  const historyId = idIn(json, 'historyId');
  const name = checkName(stringIn(json, 'name'));
  return { name, historyId, revision: numberIn(json, 'revision'), at: timeIn(json, 'at') };
}

function checkName(name: string): string {
  if (!isKeyspaceName(name)) throw new Error('a keyspace has an invalid name');
  return name;
}
