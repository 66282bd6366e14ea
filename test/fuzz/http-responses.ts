// Parses the consecutive responses on a connection, as a strict client would.

import assert from 'node:assert/strict';

export interface HttpResponse {
  readonly status: number;
  readonly type: string;
  readonly body: string;
}

const NO_BODY = [204, 304];

/** Omits a truncated last response, because the server may reset a client that sends garbage. */
export function readResponses(bytes: Buffer): readonly HttpResponse[] {
  const responses: HttpResponse[] = [];
  let text = bytes.toString('latin1');
  while (text !== '') {
    const headEnd = text.indexOf('\r\n\r\n');
    if (headEnd < 0) break;
    const [first = '', ...lines] = text.slice(0, headEnd).split('\r\n');
    const status = Number(/^HTTP\/1\.1 (\d{3}) /.exec(first)?.[1]);
    assert.ok(status >= 100, `${JSON.stringify(first)} is not a status line`);
    const headers = new Map(lines.map(splitHeader));
    const length = status < 200 || NO_BODY.includes(status) ? 0 : headers.get('content-length');
    assert.ok(length !== undefined, `Response ${status} has no Content-Length`);
    const bodyEnd = headEnd + 4 + Number(length);
    if (bodyEnd > text.length) break;
    const body = Buffer.from(text.slice(headEnd + 4, bodyEnd), 'latin1').toString('utf8');
    if (status >= 200) responses.push({ status, type: headers.get('content-type') ?? '', body });
    text = text.slice(bodyEnd);
  }
  return responses;
}

function splitHeader(line: string): [string, string] {
  const colon = line.indexOf(':');
  return [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()];
}
