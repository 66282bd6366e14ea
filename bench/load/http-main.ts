// The load generator for the HTTP API. It uses autocannon, a third-party tool with no knowledge of
// MatrixKV. The argument is a LoadPlan as JSON, whose endpoints are the nodes' URLs.

import autocannon from 'autocannon';
import { exitProcess } from '../../src/lib/telemetry/exit-process.ts';
import { keyChoice, keyOf } from './key-choice.ts';
import type { LoadPlan, LoadResult } from './load-plan.ts';
import { MeasuredTime } from './measured-time.ts';
import { valueChoice } from './value-choice.ts';

/** Never reached, because the process exits after the measurement. */
const FOREVER_SECONDS = 86_400;

function requestsOf(plan: LoadPlan): () => autocannon.Request {
  const { keys, size, getShare, operation } = plan;
  const drawKey = keyChoice(keys, plan);
  const drawValue = valueChoice(plan.valueBytes);
  if (operation === 'scan') {
    return () => {
      const first = keyOf(Math.min(drawKey(), keys - size));
      return { method: 'GET', path: `/v1/kv?start=${first}&limit=${size}` };
    };
  }
  if (operation === 'batch') {
    return () => {
      const first = Math.min(drawKey(), keys - size);
      const writes = Array.from({ length: size }, (_, index) => ({
        type: 'put',
        key: Buffer.from(keyOf(first + index)).toString('base64'),
        value: Buffer.from(drawValue()).toString('base64'),
        encoding: 'base64',
      }));
      const headers = { 'Content-Type': 'application/json' };
      return { method: 'POST', path: '/v1/batch', headers, body: JSON.stringify({ writes }) };
    };
  }
  return () => {
    const path = `/v1/kv/${keyOf(drawKey())}`;
    if (Math.random() < getShare) return { method: 'GET', path };
    return { method: 'PUT', path, body: Buffer.from(drawValue()) };
  };
}

/** Counts the responses that arrive within the measurement window. */
async function measure(plan: LoadPlan): Promise<LoadResult> {
  const { endpoints, clients } = plan;
  const time = new MeasuredTime();
  const drawRequest = requestsOf(plan);
  // autocannon would reuse the previous request's headers, and send a length without a body.
  const setupRequest = (host: object): object => ({ ...host, headers: {}, ...drawRequest() });
  const requests = [{ setupRequest }];
  for (const [index, url] of endpoints.slice(0, clients).entries()) {
    // For example, 64 clients are spread over three nodes as 22, 21 and 21.
    const connections = Math.ceil((clients - index) / endpoints.length);
    const instance = autocannon(
      { url, connections, duration: FOREVER_SECONDS, requests },
      () => {},
    );
    instance.on('response', (_, status, __, milliseconds) => {
      if (!time.isNow) return;
      if (status < 300) time.succeeded(milliseconds);
      else time.failed(`status ${status}`);
    });
    instance.on('reqError', (error) => time.failed(String(error)));
  }
  return await time.pass(plan);
}

// The cast is safe because the benchmark wrote the plan.
const result = await measure(JSON.parse(process.argv[2] ?? '') as LoadPlan);
console.log(JSON.stringify(result));
exitProcess(0);
