// The file format of reports and plans: readable JSON with a checksum that detects edits. A plan
// decides which data survives, and an edited plan would bypass the planner's validation.
//
// `sortedChecksum` does not depend on the order of keys, which tools such as `jq -S` change.
// `checksum` does, and is the only one that older versions write and read.

import { crc32 } from 'node:zlib';
import { toHex } from '../lib/kernel/bytes.ts';
import { messageOf } from '../lib/kernel/error-text.ts';
import { invalid } from '../lib/kernel/errors.ts';
import {
  isObject,
  type JsonObject,
  numberIn,
  parseObject,
  stringIn,
} from '../lib/kernel/json-reader.ts';
import { keyspaceBounds } from './keyspace-bounds.ts';
import type { NodeReport } from './node-report.ts';
import type { Plan } from './plan.ts';

interface Contents {
  readonly report: NodeReport;
  readonly plan: Plan;
}

const FORMAT = 1;
/** Older releases must reject local restarts, because they would delete those shards. */
const FORMAT_WITH_LOCAL_RESTARTS = 2;
/** Older releases must reject keyspaces, because they would treat them as native shards. */
const FORMAT_WITH_KEYSPACES = 3;
/** Bytes are encoded as an object with this single field. */
const BYTES = 'hex';

export function encodeFile<Kind extends keyof Contents>(
  kind: Kind,
  content: Contents[Kind],
): string {
  const json = toJson(content);
  const checksums = { checksum: checksumOf(json), sortedChecksum: checksumOf(sortKeys(json)) };
  return `${JSON.stringify({ matrixkv: kind, format: formatOf(content), ...checksums, content: json }, undefined, 2)}\n`;
}

/** Throws INVALID_ARGUMENT unless `encodeFile` wrote the file with this kind. */
export function decodeFile<Kind extends keyof Contents>(
  kind: Kind,
  file: { readonly name: string; readonly text: string },
): Contents[Kind] {
  try {
    const json = parseObject(file.text);
    if (stringIn(json, 'matrixkv') !== kind) throw new Error(`it is not a ${kind}`);
    const format = numberIn(json, 'format');
    if (![FORMAT, FORMAT_WITH_LOCAL_RESTARTS, FORMAT_WITH_KEYSPACES].includes(format))
      throw new Error(
        `its format is ${format}, but this release supports ${FORMAT} to ${FORMAT_WITH_KEYSPACES}`,
      );
    verifyChecksum(json);
    // The cast is safe because the checksum shows that `encodeFile` wrote this content.
    return fromJson(json['content']) as Contents[Kind];
  } catch (error) {
    throw invalid(`Cannot use ${file.name} as a ${kind}: ${messageOf(error)}`);
  }
}

function formatOf(content: NodeReport | Plan): number {
  if (!('restarts' in content))
    return keyspaceBounds([content]).length > 0 ? FORMAT_WITH_KEYSPACES : FORMAT;
  if (content.keyspaces !== undefined) return FORMAT_WITH_KEYSPACES;
  return content.restarts.some(({ isLocal }) => isLocal) ? FORMAT_WITH_LOCAL_RESTARTS : FORMAT;
}

function verifyChecksum(json: JsonObject): void {
  const { content, sortedChecksum } = json;
  if (sortedChecksum === checksumOf(sortKeys(content))) return;
  if (numberIn(json, 'checksum') === checksumOf(content)) return;
  const hint =
    sortedChecksum === undefined
      ? ' (an older version wrote it, so its keys must keep their order)'
      : '';
  throw new Error(`it was modified or is incomplete${hint}`);
}

function sortKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortKeys);
  if (!isObject(value)) return value;
  const names = Object.keys(value).sort();
  return Object.fromEntries(names.map((name) => [name, sortKeys(value[name])]));
}

function checksumOf(json: unknown): number {
  return crc32(JSON.stringify(json) ?? '');
}

function toJson(value: unknown): unknown {
  if (value instanceof Uint8Array) return { [BYTES]: toHex(value) };
  if (Array.isArray(value)) return value.map(toJson);
  if (!isObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, toJson(item)]));
}

function fromJson(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(fromJson);
  if (!isObject(value)) return value;
  const hex = value[BYTES];
  if (typeof hex === 'string') return Uint8Array.from(Buffer.from(hex, 'hex'));
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, fromJson(item)]));
}
