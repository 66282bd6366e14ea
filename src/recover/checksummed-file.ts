// The file format of reports and plans: readable JSON with a checksum that detects edits. A plan
// decides which data survives, and an edited plan would bypass the planner's validation.
//
// The checksum does not depend on the order of keys, which tools such as `jq -S` change.

import { crc32 } from 'node:zlib';
import { toHex } from '../lib/kernel/bytes.ts';
import { messageOf } from '../lib/kernel/error-text.ts';
import { invalid } from '../lib/kernel/errors.ts';
import { isObject, numberIn, parseObject, stringIn } from '../lib/kernel/json-reader.ts';
import type { NodeReport } from './node-report.ts';
import type { Plan } from './plan.ts';

interface Contents {
  readonly report: NodeReport;
  readonly plan: Plan;
}

const FORMAT = 3;
/** Bytes are encoded as an object with this single field. */
const BYTES = 'hex';

export function encodeFile<Kind extends keyof Contents>(
  kind: Kind,
  content: Contents[Kind],
): string {
  const json = toJson(content);
  const file = { matrixkv: kind, format: FORMAT, sortedChecksum: checksumOf(json), content: json };
  return `${JSON.stringify(file, undefined, 2)}\n`;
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
    if (format !== FORMAT)
      throw new Error('another release wrote it: use one release for all steps');
    if (json['sortedChecksum'] !== checksumOf(json['content']))
      throw new Error('it was modified or is incomplete');
    // The cast is safe because the checksum shows that `encodeFile` wrote this content.
    return fromJson(json['content']) as Contents[Kind];
  } catch (error) {
    throw invalid(`Cannot use ${file.name} as a ${kind}: ${messageOf(error)}`);
  }
}

function sortKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortKeys);
  if (!isObject(value)) return value;
  const names = Object.keys(value).sort();
  return Object.fromEntries(names.map((name) => [name, sortKeys(value[name])]));
}

function checksumOf(json: unknown): number {
  return crc32(JSON.stringify(sortKeys(json)) ?? '');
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
