// The program that `helm test` runs. It checks that the operator reconciles a cluster and that the
// cluster stores a key. On failure it prints the cause and exits with code 1.

import { parseArgs } from 'node:util';
import { SystemClock } from '../lib/kernel/clock.ts';
import { isObject, type JsonObject } from '../lib/kernel/json-reader.ts';
import { parseDuration } from '../lib/kernel/quantity.ts';
import { ignoreStraySignals, STOP_SIGNALS } from '../lib/telemetry/signals.ts';
import { httpFetch } from './database/http-fetch.ts';
import { connectApiServer } from './kube/api-server.ts';
import { findCredentials } from './kube/credentials.ts';
import { runSmokeTest } from './smoke-test.ts';

const USAGE = `Usage: node operator/install-check.js --namespace NAMESPACE --cluster NAME [--make SPEC] [--timeout 4m]
--make SPEC creates the cluster from this JSON spec, and deletes it and its volumes afterwards.`;
const CALL_MS = 10_000;

function readSpec(text: string | undefined): JsonObject | undefined {
  const spec: unknown = text === undefined ? undefined : JSON.parse(text);
  if (spec !== undefined && !isObject(spec))
    throw new Error(`--make must be a JSON object. ${USAGE}`);
  return spec;
}

async function main(signal: AbortSignal): Promise<void> {
  const option = { type: 'string' } as const;
  const { values } = parseArgs({
    options: { namespace: option, cluster: option, make: option, timeout: option },
  });
  const { namespace, cluster: name, make, timeout = '4m' } = values;
  const timeoutMs = parseDuration(timeout);
  if (!namespace || !name || timeoutMs === undefined) throw new Error(USAGE);
  const spec = readSpec(make);
  const clock = new SystemClock();
  const credentials = findCredentials();
  const kube = connectApiServer({ clock, credentials, timeoutMs: CALL_MS });
  const fetch = httpFetch(clock);
  const log = console.log;
  try {
    await runSmokeTest({ kube, clock, namespace, name, spec, fetch, timeoutMs, signal, log });
  } finally {
    kube.close();
  }
}

const stop = new AbortController();
ignoreStraySignals();
for (const signal of STOP_SIGNALS) process.once(signal, () => stop.abort());
main(stop.signal).catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
});
