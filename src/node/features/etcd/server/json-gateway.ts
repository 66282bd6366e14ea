// etcd's JSON gateway, as routes of the HTTP server: the methods below `/v3`.

import { DEFAULT_REQUEST_LIMITS } from '../../../../lib/api/keyspace/request-limits.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { ErrorCode, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import { lengthOf } from '../../../server/http/encode-response.ts';
import type { RequestCode } from '../../../server/request-metrics.ts';
import {
  type BodyStream,
  type Caller,
  type Route,
  type RouteRequest,
  type RouteResponse,
  rawResponse,
  streamResponse,
} from '../../../server/routes/route.ts';
import { notImplemented } from '../api/cluster-calls.ts';
import { MISSING_METHODS } from '../api/methods.ts';
import type { EtcdMethod } from '../etcd-call.ts';
import { CODE, EtcdError, toEtcdError } from '../etcd-error.ts';
import { LargeResponse } from '../large-response.ts';
import { CallTraffic, type TrafficMeter } from '../usage/call-traffic.ts';
import { splitRequests } from './json-requests.ts';
import { JsonStream, toJsonError } from './json-stream.ts';
import type { JsonTranscoder } from './json-transcoder.ts';
import type { CallOpener } from './open-call.ts';
import { operationOf, requestCodeOf, StreamMeter } from './request-meters.ts';

export interface GatewayOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly methods: readonly EtcdMethod[];
  readonly opener: CallOpener;
  readonly traffic: TrafficMeter;
}

interface Gateway extends GatewayOptions {
  loadTranscoder(): Promise<JsonTranscoder>;
}

/** Base64 adds a third to a request, and the rest is for names and white space. */
const BODY_BYTES_PER_BYTE = 2;
const BODY_BYTES_MAX = BODY_BYTES_PER_BYTE * DEFAULT_REQUEST_LIMITS.maxRequestBytes;
/** A request in a body up to this size is within the default limit. */
const SMALL_BODY_BYTES = (DEFAULT_REQUEST_LIMITS.maxRequestBytes * 4) / 3;
/** The body limit of the routes that need no credentials. */
const PUBLIC_BODY_BYTES_MAX = 64 * 1024;
/** etcd still serves the prefix of release 3.3. */
const PREFIXES = ['/v3/', '/v3beta/'];
const JSON_HEADERS = { 'content-type': 'application/json' };

export function gatewayRoutes(options: GatewayOptions): Route[] {
  let transcoder: Promise<JsonTranscoder> | undefined;
  const loadTranscoder = (): Promise<JsonTranscoder> => {
    transcoder ??= import('./json-transcoder.ts').then((loaded) => new loaded.JsonTranscoder());
    return transcoder;
  };
  const gateway = { ...options, loadTranscoder };
  const calls = [
    ...options.methods.flatMap((method) => methodRoutes(method, gateway)),
    ...Object.values(MISSING_METHODS).flatMap((paths) => Object.entries(paths).map(missingRoute)),
  ].flatMap((route) =>
    PREFIXES.map((prefix) => ({ ...route, path: route.path.replace('/v3/', prefix) })),
  );
  const credentialOf = options.opener.credentialOf.bind(options.opener);
  return calls.map((route) => ({ ...route, credentialOf }));
}

function methodRoutes(etcdMethod: EtcdMethod, gateway: Gateway): Route[] {
  const { service, method, paths, kind, isPublic = false, lookUpRequestBytes } = etcdMethod;
  return paths.map((path) => ({
    method: 'POST',
    path,
    // The permission for the keyspace is checked before the body is decoded.
    permission: isPublic ? 'none' : 'authenticated',
    summary: `${service}/${method.name}`,
    kind: kind === 'stream' ? 'watch' : kind,
    countsAs: operationOf(method.name),
    keyspaceOf: (caller) => gateway.opener.validKeyspaceOf(caller),
    bodyBytesMax: isPublic ? PUBLIC_BODY_BYTES_MAX : BODY_BYTES_MAX,
    ...(lookUpRequestBytes && {
      lookUpBodyBytes: async (caller: Caller) => {
        const { credential } = caller;
        const keyspace = gateway.opener.validKeyspaceOf(caller);
        if (keyspace === undefined || !credential.mayUseKeyspace(keyspace)) return BODY_BYTES_MAX;
        return BODY_BYTES_PER_BYTE * (await lookUpRequestBytes(keyspace));
      },
    }),
    query: 'any',
    errorResponse: (error, status) =>
      errorResponse(translate(error, status), method.isResponseStream),
    handle: (request) =>
      serve(request, { ...gateway, etcdMethod }).catch((error: unknown) => {
        if (!(error instanceof EtcdError)) throw error;
        return errorResponse(error, method.isResponseStream);
      }),
  }));
}

async function serve(
  { socket, headers, body, context, meter }: RouteRequest,
  options: Gateway & { readonly etcdMethod: EtcdMethod },
): Promise<RouteResponse> {
  const { clock, observer, opener, etcdMethod } = options;
  const { method, lookUpRequestBytes } = etcdMethod;
  const startedAt = clock.now();
  const { credential, signal } = context;
  const caller = { socket, headers, credential };
  const call = {
    ...(etcdMethod.isPublic ? opener.openLogin(caller) : opener.open(caller)),
    signal,
  };
  if (etcdMethod.isPublic !== true) call.authorize();
  const transcoder = await options.loadTranscoder();
  const bytesMax =
    lookUpRequestBytes !== undefined && body.length > SMALL_BODY_BYTES
      ? await lookUpRequestBytes(call.keyspace)
      : DEFAULT_REQUEST_LIMITS.maxRequestBytes;
  const streamOf = (sent: BodyStream, onEnd: (code?: ErrorCode) => void): JsonStream => {
    const traffic = new CallTraffic(options.traffic, call.keyspace, body.length);
    const ports = { clock, observer, transcoder, traffic };
    return new JsonStream({ ...ports, method, bytesMax, call, body: sent, onEnd });
  };
  if (etcdMethod.kind === 'stream') {
    const requests = method.isRequestStream ? splitRequests(body) : [onlyRequest(body)];
    const metered = new StreamMeter({ clock, meter, method: etcdMethod });
    const onEnd = (code?: ErrorCode): void => metered.end(code);
    return streamResponse((sent) => streamOf(sent, onEnd).run(metered, requests), JSON_HEADERS);
  }
  // The method's own codec has decoded it.
  const request = transcoder.decode(onlyRequest(body), { method, bytesMax }) as never;
  const { deadline, budget } = context;
  const response = await etcdMethod.run(request, { ...call, deadline, budget });
  if (response instanceof LargeResponse) {
    const onEnd = (code: RequestCode = 'OK'): void => {
      const elapsedMs = clock.now() - startedAt;
      meter.finished({ code, elapsedMs, receivedBytes: body.length, sentBytes: 0 });
    };
    return streamResponse((sent) => streamOf(sent, onEnd).respond(response), JSON_HEADERS);
  }
  const [first = '', ...moreChunks] = await transcoder.encode(response, { method, clock, signal });
  if (etcdMethod.isPublic !== true)
    options.traffic.addTraffic(call.keyspace, body.length, first.length + lengthOf(moreChunks));
  return { ...rawResponse(first, JSON_HEADERS), moreChunks };
}

/** As in etcd, an empty body is accepted, and anything after the first object is ignored. */
function onlyRequest(body: Uint8Array): string {
  const [json = '{}'] = splitRequests(body);
  return json;
}

function missingRoute([name, path]: readonly [string, string]): Route {
  return {
    method: 'POST',
    path: `/v3/${path}`,
    permission: 'none',
    summary: `${name} is not implemented`,
    kind: 'read',
    countsAs: operationOf(name),
    bodyBytesMax: PUBLIC_BODY_BYTES_MAX,
    query: 'any',
    errorResponse: (error, status) => errorResponse(translate(error, status), false),
    handle: () => errorResponse(notImplemented(name), false),
  };
}

/** Keeps the 403 of the HTTP server's origin check, with that error's own text. */
function translate(error: MatrixError, status: number | undefined): EtcdError | MatrixError {
  return status === 403 ? new EtcdError(CODE.permissionDenied, error.text) : error;
}

function errorResponse(failure: EtcdError | MatrixError, isStream: boolean): RouteResponse {
  const error = toEtcdError(failure);
  const { status, body } = toJsonError(error, isStream);
  const challenge = status === 401 ? { 'www-authenticate': error.message } : {};
  return {
    ...rawResponse(body, { ...JSON_HEADERS, ...challenge }),
    status,
    code: requestCodeOf(failure),
  };
}
