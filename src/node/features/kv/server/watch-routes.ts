// `/v1/watch`: streams the changes of a key, a prefix or a range, as lines of JSON or as
// server-sent events. POST takes the parameters of GET as JSON, for tokens too long for a URL.

import { checkBound, checkKey } from '../../../../lib/api/kv/key-checks.ts';
import type { WatchResult } from '../../../../lib/api/kv/watch-types.ts';
import {
  EMPTY,
  intersectRanges,
  type KeyRange,
  keyAfter,
  prefixEnd,
  utf8,
} from '../../../../lib/kernel/bytes.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import { bytesToJson, type Encoding } from '../../../../lib/wire/byte-json.ts';
import type { ServerContext } from '../../../server/feature-api.ts';
import { errorToJson } from '../../../server/routes/http-errors.ts';
import {
  bytesFromJson,
  encodingField,
  encodingIn,
} from '../../../server/routes/input/byte-text.ts';
import { flagField, optionalString, parseFields } from '../../../server/routes/input/json-body.ts';
import type { Query } from '../../../server/routes/input/query.ts';
import {
  type BodyStream,
  type Headers,
  headerOf,
  type Route,
  type RouteRequest,
  type RouteResponse,
  rawResponse,
  streamResponse,
} from '../../../server/routes/route.ts';
import type { KvService } from '../kv-service.ts';
import { checkWatch, WATCH_BODY_BYTES_MAX } from './request-limits.ts';
import { WatchPoller } from './watch-poller.ts';
import { WatchStream, type WatchStreamPorts } from './watch-stream.ts';

const PARAMETERS = ['key', 'prefix', 'start', 'end', 'initial', 'token', 'encoding'];

type BoundName = 'key' | 'prefix' | 'start' | 'end';

interface WatchParameters extends KeyRange {
  readonly initial: boolean;
  readonly token: string | undefined;
  readonly encoding: Encoding;
}

/** Frames the JSON of a result or of the final error. */
interface Format {
  readonly contentType: string;
  result(json: string, token: string): string;
  error(json: string): string;
}

const JSON_LINES: Format = {
  contentType: 'application/x-ndjson',
  result: (json) => `${json}\n`,
  error: (json) => `${json}\n`,
};

const SERVER_SENT_EVENTS: Format = {
  contentType: 'text/event-stream',
  // A browser sends the last id as Last-Event-ID when it reconnects.
  result: (json, token) => `id: ${token}\ndata: ${json}\n\n`,
  error: (json) => `event: error\ndata: ${json}\n\n`,
};

/** Statuses after which a retry can succeed, including the 503 of a cluster under restore. */
const TRANSIENT_STATUSES = [429, 503, 504];

export function watchRoutes(kv: KvService, { clock, observer }: ServerContext): Route[] {
  const ports = { clock, observer, poller: new WatchPoller(kv, observer.metrics) };
  const common = {
    path: '/v1/watch',
    permission: 'read',
    kind: 'watch',
    countsAs: 'watch',
  } as const;
  return [
    {
      ...common,
      method: 'GET',
      summary: 'Streams changes: ?key=&prefix=&start=&end=&initial=&token=&encoding=',
      bodyBytesMax: 0,
      query: PARAMETERS,
      adapt: keepEventSource,
      handle: (request) => watch(parametersInQuery(request.query), request, ports),
    },
    {
      ...common,
      method: 'POST',
      summary: 'Streams changes, with the parameters in the body: {"prefix":"a/","token":"..."}',
      bodyBytesMax: WATCH_BODY_BYTES_MAX,
      query: [],
      handle: (request) => watch(parametersInBody(request.body), request, ports),
    },
  ];
}

async function watch(
  { encoding, ...parameters }: WatchParameters,
  { headers, context, meter }: RouteRequest,
  ports: WatchStreamPorts,
): Promise<RouteResponse> {
  // A browser that reconnects repeats the URL, whose token is older than the header.
  const request = { ...parameters, token: headerOf(headers, 'last-event-id') || parameters.token };
  checkWatch(request);
  const format = wantsEvents(headers) ? SERVER_SENT_EVENTS : JSON_LINES;
  const stream = new WatchStream(request, context, ports);
  await stream.establish();
  const run = async (body: BodyStream): Promise<string> => {
    const failure = await stream.run({
      ...body,
      meter,
      write: (result, onSent) => {
        const json = JSON.stringify(resultToJson(result, encoding));
        const piece = utf8(format.result(json, result.token));
        body.write(piece, onSent);
        return piece.length;
      },
    });
    return format.error(JSON.stringify(errorToJson(failure)));
  };
  return streamResponse(run, { 'content-type': format.contentType });
}

/**
 * An EventSource gives up at any status but 200, and reconnects when a stream ends (HTML, 9.2.2). A
 * transient error therefore becomes a stream that holds only the error.
 */
function keepEventSource(response: RouteResponse, headers: Headers): RouteResponse {
  if (!TRANSIENT_STATUSES.includes(response.status) || !wantsEvents(headers)) return response;
  const retryMs = 1000 * Number(response.headers['retry-after'] ?? 1);
  // By the specification, an event without an id at the start of a stream clears the last id.
  const id = headerOf(headers, 'last-event-id') ?? '';
  const body = `retry: ${retryMs}\nid: ${id}\n${SERVER_SENT_EVENTS.error(String(response.body))}`;
  // A new connection lets a load balancer choose another node.
  return rawResponse(body, { 'content-type': SERVER_SENT_EVENTS.contentType, connection: 'close' });
}

function wantsEvents(headers: Headers): boolean {
  return /\btext\/event-stream\b/i.test(headerOf(headers, 'accept') ?? '');
}

function resultToJson({ events, token, isListing }: WatchResult, encoding: Encoding): object {
  return {
    events: events.map(({ type, key, value, version, isInitial: initial, isExpired: expired }) => {
      return { type, ...bytesToJson({ key, value }, encoding), version, initial, expired };
    }),
    token,
    listing: isListing,
  };
}

function parametersInQuery(query: Query): WatchParameters {
  return {
    ...rangeOf((name) => query.bytes(name)),
    initial: query.flag('initial'),
    token: query.text('token'),
    encoding: encodingIn(query),
  };
}

/** `encoding` applies to the bounds as well as to the events. */
function parametersInBody(body: Uint8Array): WatchParameters {
  const json = parseFields(body, PARAMETERS);
  return {
    ...rangeOf((name) =>
      Object.hasOwn(json, name) ? bytesFromJson(json, [name])[name] : undefined,
    ),
    initial: flagField(json, 'initial'),
    token: optionalString(json, 'token'),
    encoding: encodingField(json),
  };
}

/** One key, or the intersection of `prefix`, `start` and `end` as in a scan. */
function rangeOf(read: (name: BoundName) => Uint8Array | undefined): KeyRange {
  const key = read('key');
  const bounds = [read('prefix'), read('start'), read('end')];
  if (key === undefined) {
    const [prefix = EMPTY, start = EMPTY, end = EMPTY] = bounds;
    for (const bound of [prefix, start, end]) checkBound(bound);
    return intersectRanges({ start: prefix, end: prefixEnd(prefix) }, { start, end });
  }
  if (bounds.some((bound) => bound !== undefined)) {
    throw invalid('Parameter key excludes prefix, start and end');
  }
  checkKey(key);
  return { start: key, end: keyAfter(key) };
}
