// Submits jobs to three workers, and keeps killing workers until all jobs are done.

import cluster from 'node:cluster';
import { join } from 'node:path';
import { connect } from 'matrixkv/client';

const JOBS = 20;
const WORKERS = 3;

const endpoints = process.env['MKV_ENDPOINT'] ?? '127.0.0.1:8080,127.0.0.1:8081,127.0.0.1:8082';
await using kv = await connect({ endpoints: endpoints.split(',') });

// The watch starts before the jobs exist, so it misses no result.
const prefix = 'jobs/done/';
const results = kv.watch({ prefix });
await results.ready;
const open = new Set(Array.from({ length: JOBS }, (_, index) => `${index + 1}`.padStart(2, '0')));
await kv.putMany([...open].map((id) => [`jobs/open/${id}`, JSON.stringify({ durationMs: 300 })]));

cluster.setupPrimary({ exec: join(import.meta.dirname, 'worker.ts') });
const workers = Array.from({ length: WORKERS }, () => cluster.fork());

for await (const { type, name, text } of results) {
  const id = name.slice(prefix.length);
  if (type !== 'put' || !open.delete(id)) continue;
  console.log(`Job ${id} was completed by ${text}`);
  if (open.size === 0) break;
  if (open.size % 5 === 0) {
    const victim = workers.shift();
    victim?.process.kill('SIGKILL');
    console.log(`Killed worker ${victim?.process.pid}`);
    workers.push(cluster.fork());
  }
}
for (const worker of workers) worker.process.kill();
console.log(`All ${JOBS} jobs are done`);
