import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LastHeaders, readFastPathRequest } from './fast-path-request.ts';

function read(text: string): ReturnType<typeof readFastPathRequest> {
  return readFastPathRequest(Buffer.from(text, 'latin1'));
}

test('a fast-path request is parsed with its headers and its total length', () => {
  const head =
    'PUT /v1/kv/a%2Fb?timeout=5 HTTP/1.1\r\nHost: a:80\r\nIF-Match:\t"7" \r\nX-Empty:\r\n' +
    'Connection: Keep-Alive\r\nContent-Length: 5\r\n\r\n';
  assert.deepEqual(read(`${head}va`), {
    method: 'PUT',
    url: '/v1/kv/a%2Fb?timeout=5',
    headers: {
      host: 'a:80',
      'if-match': '"7"',
      'x-empty': '',
      connection: 'Keep-Alive',
      'content-length': '5',
    },
    headBytes: head.length,
    bodyBytes: 5,
  });
});

test('an unusual or ambiguous request is not parsed on the fast path', () => {
  const host = 'Host: a\r\n';
  for (const [line, headers] of [
    ['HEAD /', host],
    ['GET http://a/', host],
    ['GET a', host],
    ['GET /\xe9', host],
    ['GET / HTTP/1.1', host],
    [' GET /', host],
    ['GET /', ''],
    ['GET /', `${host}${host}`],
    ['GET /', `${host}Host : a\r\n`],
    ['GET /', `${host}X: a\r\n b\r\n`],
    ['GET /', `${host}X: a\nY: b\r\n`],
    ['GET /', `${host}X: \xe9\r\n`],
    ['GET /', `${host}constructor: a\r\n`],
    ['GET /', `${host}__proto__: a\r\n`],
    ['GET /', `${host}Connection: close\r\n`],
    ['GET /', `${host}Proxy-Connection: close\r\n`],
    ['GET /', `${host}Upgrade: h2c\r\n`],
    ['PUT /', `${host}Expect: 100-continue\r\nContent-Length: 1\r\n`],
    ['PUT /', `${host}Transfer-Encoding: chunked\r\n`],
    ['PUT /', `${host}Content-Length: 1\r\nTransfer-Encoding: chunked\r\n`],
    ['PUT /', `${host}Content-Length: 1\r\nContent-Length: 1\r\n`],
    ['PUT /', `${host}Content-Length: +1\r\n`],
    ['PUT /', `${host}Content-Length: 1, 1\r\n`],
    ['PUT /', `${host}Content-Length:\r\n`],
  ] as const) {
    assert.equal(read(`${line} HTTP/1.1\r\n${headers}\r\n`), undefined, `${line}, ${headers}`);
  }
  assert.equal(read('GET / HTTP/1.0\r\nHost: a\r\n\r\n'), undefined);
  assert.equal(read('GET / HTTP/1.1\r\nHost: a\r\n'), undefined);
  assert.equal(read(`GET / HTTP/1.1\r\nHost: a\r\nX: ${'x'.repeat(20_000)}\r\n\r\n`), undefined);
});

test('earlier requests on a connection do not affect how a request is parsed', () => {
  const requests = [
    'GET /a HTTP/1.1\r\nHost: a\r\n\r\n',
    'DELETE /bb HTTP/1.1\r\nHost: a\r\n\r\n',
    'GET /a HTTP/1.1\r\nHost: b\r\n\r\n',
    'PUT /a HTTP/1.1\r\nHost: a\r\nIf-Match: "1"\r\nContent-Length: 1\r\n\r\n',
    'PUT /a HTTP/1.1\r\nHost: a\r\nIf-Match: "2"\r\nContent-Length: 2\r\n\r\n',
    'GET /a HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\n\r\n',
    'GET /a HTTP/1.1\r\n\r\n',
    `GET /${'a'.repeat(2000)} HTTP/1.1\r\nHost: c\r\n\r\n`,
  ];
  const last = new LastHeaders();
  for (const text of requests.flatMap((one) => requests.flatMap((next) => [one, next]))) {
    assert.deepEqual(readFastPathRequest(Buffer.from(text), last), read(text), text);
  }
});
