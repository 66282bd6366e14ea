// Sends mutated bytes to the client port, which covers the fast path and the fallback path. Every
// response must be a success or an error of the documented form, the connection must close after
// the client half-closes it, and the server must keep running.

import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { ERROR_CODES } from '../../../src/lib/kernel/errors.ts';
import { OperateRequest } from '../../../src/lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { FRAME_KINDS, smallFrame } from '../../../src/lib/wire/streams/frame-reader.ts';
import { FRAMES_PREFACE } from '../../../src/lib/wire/tcp/first-bytes.ts';
import { type MemoryNode, startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { type HttpResponse, readResponses } from '../http-responses.ts';
import { mutatedText } from '../mutations.ts';
import { type Target, target } from '../target.ts';

/** Far longer than any response takes, so only a leaked connection stays open this long. */
const PATIENCE_MS = 20_000;
const TIMEOUT_STATUS = 504;

const BATCH =
  '{"writes":[{"type":"put","key":"YQ==","value":"AP8=","encoding":"base64"},' +
  '{"type":"delete","key":"b","if":3}]}';
const INCREMENT = '{"key":"a","by":"-5","ttlMs":9}';
const TOUCH = '{"key":"key","ttlMs":null}';
const MEMBER = '{"name":"node3","address":"node3.kv.:9080","force":true}';
/** The start of an HTTP/2 connection: the preface, settings, and a call without a path. */
const HTTP2 =
  'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n' +
  '\0\0\0\u0004\0\0\0\0\0' +
  '\0\0\u0002\u0001\u0004\0\0\0\u0001\u0083\u0086';
/** The start of a client library stream, with two operations. */
const STREAM = Buffer.concat([
  FRAMES_PREFACE,
  smallFrame(FRAME_KINDS.open, utf8('/matrixkv.v1.Operations/Operate')),
  smallFrame(FRAME_KINDS.message, OperateRequest.encode({ clusterId: 'c-1' })),
  smallFrame(
    FRAME_KINDS.message,
    OperateRequest.encode({
      operations: [
        { id: 1, request: { case: 'get', value: { key: utf8('key') } } },
        { id: 2, request: { case: 'put', value: { key: utf8('key'), value: utf8('value') } } },
      ],
    }),
  ),
  smallFrame(FRAME_KINDS.end, EMPTY),
]).toString('latin1');
const SAMPLES = [
  request('PUT /v1/kv/a%2Fb%FF', { 'Content-Length': 5, 'If-None-Match': '*' }, 'value'),
  request(
    'PUT /v1/kv/key?timeout=5000',
    { 'Transfer-Encoding': 'chunked' },
    '5\r\nvalue\r\n0\r\n\r\n',
  ),
  request('PUT /v1/kv/key', { 'Content-Length': 5, Expect: '100-continue' }, 'value'),
  request('GET /v1/kv/key', { 'If-None-Match': '"1"', 'X-Timeout-Ms': 5000 }),
  request('GET /v1/kv?prefix=a&start=a&end=z&limit=10&reverse=true&keysOnly=1&encoding=base64'),
  request('GET /v1/kv?limit=1&continue=AQBr'),
  request('GET http://localhost/v1/kv/key?timeout=5000'),
  request('DELETE /v1/kv/key', { 'If-Match': '"1"' }) + request('GET /v1/kv/key'),
  request('POST /v1/batch', { 'Content-Length': BATCH.length }, BATCH),
  request('POST /v1/increment', { 'Content-Length': INCREMENT.length }, INCREMENT),
  request('POST /v1/touch', { 'Content-Length': TOUCH.length }, TOUCH),
  request('GET /v1/count?prefix=a&continue=AQBr'),
  request('DELETE /v1/range?prefix=z&dryRun=true&continue=AQBr'),
  request('POST /set', { 'Content-Length': 25 }, '{"key":"k","value":"v\\n"}'),
  request('POST /delete', { 'Content-Length': 11 }, '{"key":"k"}') + request('GET /get?key=k'),
  request('POST /v1/shards/2/leader', { 'Content-Length': 13 }, '{"storeId":7}'),
  request('POST /v1/stores/7/drain') + request('DELETE /v1/stores/7/drain'),
  request('POST /v1/prophet/members', { 'Content-Length': MEMBER.length }, MEMBER),
  request('POST /v1/prophet/members/node1/replace?id=2') +
    request('DELETE /v1/prophet/members/node1?id=2'),
  request('GET /v1/shards?local=true', { Connection: 'Upgrade', Upgrade: 'websocket' }),
  request('GET /readyz?verbose') + request('GET /metrics') + request('GET /'),
];

export const HTTP: readonly Target[] = [
  talking('http', { samples: SAMPLES, runs: 400, check }),
  // A mutated preface can get responses in either protocol.
  talking('http2', { samples: [HTTP2, request('PRI *')], runs: 200, check: () => {} }),
  talking('stream', { samples: [STREAM], runs: 200, check: () => {} }),
];

interface Talk {
  readonly samples: readonly string[];
  readonly runs: number;
  readonly check: (responses: Buffer) => void;
}

function talking(name: string, { samples, runs, check: checkBytes }: Talk): Target {
  return target<string>({
    name,
    input: mutatedText(samples),
    runs,
    open: async () => {
      const node = await startMemoryNode();
      return {
        take: async (text) => checkBytes(await talk(node, text)),
        close: async () => {
          const [response] = readResponses(await talk(node, request('GET /livez')));
          assert.equal(response?.status, 200);
          await node.close();
        },
      };
    },
    show: (text) => JSON.stringify(Buffer.from(text, 'latin1').toString('latin1')),
  });
}

function request(
  line: string,
  headers: Readonly<Record<string, string | number>> = {},
  body = '',
): string {
  const fields = Object.entries({ Host: 'localhost', ...headers });
  const lines = fields.map(([name, value]) => `${name}: ${value}\r\n`);
  return `${line} HTTP/1.1\r\n${lines.join('')}\r\n${body}`;
}

function check(bytes: Buffer): void {
  for (const response of readResponses(bytes)) checkResponse(response);
}

function checkResponse({ status, type, body }: HttpResponse): void {
  assert.ok(status < 500 || status === TIMEOUT_STATUS, `Response ${status}: ${body}`);
  if (status < 400) return;
  assert.equal(type, 'application/json; charset=utf-8', `Type of response ${status}`);
  const error = JSON.parse(body);
  assert.ok(ERROR_CODES.includes(error.code), `Code of response ${status}: ${error.code}`);
  assert.ok(typeof error.error === 'string' && error.error !== '');
  assert.ok(['no', 'later', 'elsewhere'].includes(error.retry));
  assert.equal(error.outcome, status === TIMEOUT_STATUS ? error.outcome : 'not-applied');
}

/** Sends the text, half-closes the connection, and reads until the server closes it. */
function talk({ port }: MemoryNode, text: string): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    const socket = connect({ host: '127.0.0.1', port, allowHalfOpen: true });
    socket.setTimeout(PATIENCE_MS, () => {
      reject(new Error('The connection is still open'));
      socket.destroy();
    });
    socket.on('data', (chunk: Buffer) => chunks.push(chunk));
    // The server may reset a connection whose input it does not read.
    socket.on('error', () => {});
    socket.on('close', () => resolve(Buffer.concat(chunks)));
    socket.end(Buffer.from(text, 'latin1'));
  });
}
