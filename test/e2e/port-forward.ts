// Reaches a pod of the shared cluster directly. The API server's proxy ends TLS and removes
// credentials, so it cannot test either.

import { once } from 'node:events';
import { type IncomingMessage, request as plainRequest } from 'node:http';
import { request as tlsRequest } from 'node:https';
import { text } from 'node:stream/consumers';
import { TLSSocket } from 'node:tls';
import { NAME, NAMESPACE } from './database.ts';
import { openTunnel } from './node-api.ts';

const CALL_MS = 10_000;

/** Resolves with a loopback port that leads to the pod's client port until `undo` runs. */
export async function forward(pod: string, undo: AsyncDisposableStack): Promise<number> {
  const { port, close } = await openTunnel(pod, NAMESPACE);
  undo.defer(close);
  return port;
}

export interface Request {
  readonly path: string;
  /** The trusted authorities. Without them, the request is sent in plain text. */
  readonly ca?: string;
  readonly token?: string;
  readonly client?: { readonly cert: string; readonly key: string };
}

export interface Response {
  readonly status: number | undefined;
  readonly body: string;
  /** The SHA-256 fingerprint of the node's certificate. */
  readonly fingerprint: string | undefined;
}

/** Sends a GET over a new connection, and verifies the certificate for the name of the Service. */
export async function getFrom(
  pod: string,
  { path, ca, token, client }: Request,
): Promise<Response> {
  // kubectl ends a forward when a connection is reset, so each request has its own.
  await using undo = new AsyncDisposableStack();
  const options = {
    host: '127.0.0.1',
    port: await forward(pod, undo),
    path,
    agent: false,
    ca,
    ...client,
    servername: `${NAME}.${NAMESPACE}.svc`,
    signal: AbortSignal.timeout(CALL_MS),
    headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
  };
  const request = (ca === undefined ? plainRequest : tlsRequest)(options).end();
  const response: IncomingMessage = (await once(request, 'response'))[0];
  const { socket } = response;
  const certificate = socket instanceof TLSSocket ? socket.getPeerX509Certificate() : undefined;
  const body = await text(response);
  return { status: response.statusCode, body, fingerprint: certificate?.fingerprint256 };
}
