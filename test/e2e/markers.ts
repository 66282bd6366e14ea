// Runs in a pod beside `mkv verify`. Two clients keep writing new keys through the Service: an HTTP
// client that never retries, and the client library with its defaults. After SIGTERM every
// acknowledged key must still exist. The result is printed as one line of JSON. Like `mkv`, both
// clients use TLS and a token if MKV_TLS_DIR and MKV_TOKEN_FILE are set.

import { readFileSync } from 'node:fs';
import { setDefaultCACertificates } from 'node:tls';
import type { connect } from '../../src/client/connect.ts';
import { describe, type Outage, OutageLog } from './outage-log.ts';

export interface WriterReport {
  readonly acknowledged: number;
  readonly failures: number;
  readonly lastFailure: string;
  readonly longestOutageMs: number;
  readonly outages: readonly Outage[];
  /** The last operation succeeded. */
  readonly isServed: boolean;
}

export interface MarkersReport {
  readonly http: WriterReport;
  readonly library: WriterReport;
  readonly lost: number;
  readonly firstLost: readonly string[];
}

const PACE_MS = 50;
/** Large enough to make shards split during a scenario. */
const VALUE = 'x'.repeat(8_192);
const CALL_MS = 2_000;
const PAGE_KEYS = 1_000;
const PAGE_CALL_MS = 15_000;
/** How long the read of a page is retried. The cluster may still be recovering. */
const READ_MS = 60_000;
const LISTED_MAX = 10;

const [libraryPath = '', service = '', prefix = ''] = process.argv.slice(2);
const { MKV_TLS_DIR: tlsDirectory, MKV_TOKEN_FILE: tokenFile = '' } = process.env;
const readToken = (): string => readFileSync(tokenFile, 'utf8');
const readTrust = (): string => readFileSync(`${tlsDirectory}/ca.crt`, 'utf8');
const options = {
  endpoints: [service],
  ...(tlsDirectory === undefined ? {} : { tls: { ca: readTrust }, token: readToken }),
};
const acknowledged = new Set<string>();
let trusted = '';
let isStopped = false;

process.on('SIGTERM', () => {
  isStopped = true;
});

const client: { readonly connect: typeof connect } = await import(libraryPath);
let clusterId = await awaitClusterId();
let kv = await client.connect(options);
console.log('Writing markers');
const [http, library] = await Promise.all([
  writeUntilStopped('http', (key) => call(`/v1/kv/${key}`, { method: 'PUT', body: VALUE })),
  writeUntilStopped('library', writeWithLibrary),
]);
await kv.close();
const found = await readBack();
const lost = [...acknowledged].filter((key) => !found.has(key));
const firstLost = lost.slice(0, LISTED_MAX);
console.log(
  JSON.stringify({ http, library, lost: lost.length, firstLost } satisfies MarkersReport),
);

async function writeUntilStopped(
  writer: string,
  write: (key: string) => Promise<unknown>,
): Promise<WriterReport> {
  const report = { acknowledged: 0, failures: 0, lastFailure: '' };
  const log = new OutageLog();
  let isServed = false;
  for (let number = 0; !isStopped; number += 1) {
    // Both clients write at the end of the range, where the shards split.
    const key = `${prefix}${Date.now()}-${writer}-${number}`;
    try {
      await log.track(() => write(key));
      acknowledged.add(key);
      report.acknowledged += 1;
      isServed = true;
    } catch (error) {
      isServed = false;
      report.failures += 1;
      report.lastFailure = `${new Date().toISOString()} ${describe(error)}`;
    }
    await pause(PACE_MS);
  }
  return { ...report, isServed, longestOutageMs: log.longestMs, outages: log.outages };
}

async function writeWithLibrary(key: string): Promise<void> {
  try {
    await kv.put(key, key);
    if ((await kv.get(key))?.text !== key) throw new Error(`Cannot read ${key} back`);
  } catch (error) {
    // A client stays with one cluster ID, so an application must reconnect after a recovery.
    const current = await readClusterId().catch(() => clusterId);
    if (current !== clusterId) {
      await kv.close();
      kv = await client.connect(options);
      clusterId = current;
    }
    throw error;
  }
}

async function readClusterId(): Promise<string> {
  return (JSON.parse(await call('/v1/cluster')) as { readonly clusterId: string }).clusterId;
}

/** A Node that has just joined runs pods before it has routes. LoadPod limits the wait. */
async function awaitClusterId(): Promise<string> {
  try {
    return await readClusterId();
  } catch (error) {
    console.log(`Waiting for the Service: ${describe(error)}`);
    await pause(CALL_MS / 4);
    return await awaitClusterId();
  }
}

async function readBack(): Promise<ReadonlySet<string>> {
  let deadline = Date.now() + READ_MS;
  const keys = new Set<string>();
  let next: string | undefined = '';
  while (next !== undefined) {
    const after: string = next === '' ? '' : `&continue=${encodeURIComponent(next)}`;
    try {
      const path = `/v1/kv?prefix=${encodeURIComponent(prefix)}&limit=${PAGE_KEYS}&keysOnly=true`;
      const signal = AbortSignal.timeout(PAGE_CALL_MS);
      const page = JSON.parse(await call(`${path}${after}`, { signal })) as Page;
      for (const { key } of page.items) keys.add(key);
      next = page.next;
      deadline = Date.now() + READ_MS;
    } catch (error) {
      if (Date.now() > deadline) throw error;
      await pause(CALL_MS / 4);
    }
  }
  return keys;
}

interface Page {
  readonly items: readonly { readonly key: string }[];
  readonly next?: string;
}

async function call(path: string, init: RequestInit = {}): Promise<string> {
  const signal = AbortSignal.timeout(CALL_MS);
  const response = await fetch(`${service}${path}`, { signal, ...init, headers: authorize() });
  const body = await response.text();
  if (!response.ok) throw new Error(`${response.status} ${body}`);
  return body;
}

/** Returns the headers of a request, and makes `fetch` trust the current authorities. */
function authorize(): Record<string, string> {
  if (tlsDirectory === undefined) return {};
  const current = readTrust();
  if (current !== trusted) setDefaultCACertificates([current]);
  trusted = current;
  return { authorization: `Bearer ${readToken()}` };
}

function pause(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}
