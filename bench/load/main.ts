// The load generator for MatrixKV. It runs as a separate process, so that its CPU time is not mixed
// with the benchmark's. The argument is a LoadPlan as JSON.

import { connect } from '../../src/client/connect.ts';
import { exitProcess } from '../../src/lib/telemetry/exit-process.ts';
import { fill, measure } from './closed-loop.ts';
import type { LoadPlan } from './load-plan.ts';

// The cast is safe because the benchmark wrote the plan.
const plan = JSON.parse(process.argv[2] ?? '') as LoadPlan;
const client = await connect({ endpoints: plan.endpoints });
const result = await (plan.operation === 'fill' ? fill(client, plan) : measure(client, plan));
console.log(JSON.stringify(result));
// Do not wait for operations that are still in flight.
exitProcess(0);
