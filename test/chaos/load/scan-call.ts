// Reads one page of a scan with one HTTP call.

import { numberIn, objectsIn, parseObject, stringIn } from '../../../src/lib/kernel/json-reader.ts';
import type { CheckedPage } from '../../../src/lib/verify/checked-node.ts';
import { CallFailure, call } from '../../harness/http-calls.ts';

export interface ScanCall {
  /** The HTTP address of the target node. */
  readonly node: string;
  readonly prefix: string;
  readonly isReverse: boolean;
  readonly limit: number;
  readonly timeoutMs: number;
}

const PATIENCE_MS = 1_000;

/** Returns undefined if the call failed. Throws on a response that the API does not allow. */
export async function scanPage(scan: ScanCall): Promise<CheckedPage | undefined> {
  const { node, prefix, isReverse, limit, timeoutMs } = scan;
  const query = `prefix=${prefix}&reverse=${isReverse}&limit=${limit}&timeout=${timeoutMs}`;
  const patience = { timeoutMs: timeoutMs + PATIENCE_MS };
  const reply = await call(`${node}/v1/kv?${query}`, patience).catch((error: unknown) => {
    if (error instanceof CallFailure) return undefined;
    throw error;
  });
  if (reply === undefined) return undefined;
  const { status, body } = reply;
  if (status !== 200) {
    if (/"outcome":/.test(body) && !/"code":"INTERNAL"/.test(body)) return undefined;
    throw new Error(`${node} responded to a scan with ${status}: ${body}`);
  }
  const json = parseObject(body);
  const items = objectsIn(json, 'items').map((item) => ({
    key: stringIn(item, 'key'),
    value: stringIn(item, 'value'),
    version: numberIn(item, 'version'),
  }));
  return { items, next: json['next'] === undefined ? undefined : stringIn(json, 'next') };
}
