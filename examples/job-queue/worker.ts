// A worker of a job queue. It may crash or stall at any point: a job can then be started again, but
// only one result is ever recorded.

import { setTimeout as sleep } from 'node:timers/promises';
import { connect, MatrixError } from 'matrixkv/client';

/** How long the job of a crashed worker waits. A live worker renews its claim. */
const CLAIM_TTL_MS = 2_000;
const POLL_MS = 250;

const endpoints = process.env['MKV_ENDPOINT'] ?? '127.0.0.1:8080,127.0.0.1:8081,127.0.0.1:8082';
const kv = await connect({ endpoints: endpoints.split(',') });

/** Your work goes here. It may run twice, so its effects outside the store must be idempotent. */
async function perform({ durationMs }: { readonly durationMs: number }): Promise<string> {
  await sleep(durationMs);
  return `worker ${process.pid}`;
}

async function attempt(id: string): Promise<void> {
  // The claim only keeps other workers from wasting their time on this job.
  await using _claim = await kv.lock(`jobs/claims/${id}`, { ttlMs: CLAIM_TTL_MS, timeoutMs: 0 });
  const job = await kv.get(`jobs/open/${id}`);
  if (job === undefined) return;
  console.log(`Worker ${process.pid} starts job ${id}`);
  const result = await perform(JSON.parse(job.text));
  // The condition holds for one worker only, even if a stalled one has lost its claim unawares.
  const { applied } = await kv.batch([
    { type: 'delete', key: job.key, onlyIf: { type: 'version', version: job.version } },
    { type: 'put', key: `jobs/done/${id}`, value: result },
  ]);
  if (!applied) console.log(`Worker ${process.pid} discards its result of job ${id}`);
}

/** A job stays open after an error, so a later round tries it again. */
function report(error: unknown): void {
  const isClaimed = error instanceof MatrixError && error.code === 'PRECONDITION_FAILED';
  if (!isClaimed) console.error(error);
}

async function attemptOpenJobs(): Promise<void> {
  const prefix = 'jobs/open/';
  for await (const { name } of kv.scan({ prefix, keysOnly: true })) {
    await attempt(name.slice(prefix.length)).catch(report);
  }
}

for (;;) {
  await attemptOpenJobs().catch(report);
  await sleep(POLL_MS);
}
