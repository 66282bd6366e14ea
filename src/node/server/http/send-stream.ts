// Sends a response whose body is written piece by piece. It is the last of its connection, because
// most streams end only with an error.

import type { ServerResponse } from 'node:http';
import type { Clock } from '../../../lib/kernel/clock.ts';
import type { Account, Allocation } from '../admission.ts';
import { DISCONNECTED, LAST_READ_MS } from '../failure.ts';
import type { RouteResponse } from '../routes/route.ts';
import type { Exchange } from './http-connection.ts';

export interface StreamExchange extends Exchange {
  readonly account: Account;
  readonly allocation: Allocation;
}

/** The time for a slow client to make room for the last chunk of a response that has succeeded. */
const COMPLETION_MS = 60_000;

/** Resolves when the last piece has been written, or the client has disconnected. */
export async function sendStream(
  { request: { socket }, response, account, allocation }: StreamExchange,
  { status, headers, stream }: Required<Pick<RouteResponse, 'status' | 'headers' | 'stream'>>,
  clock: Clock,
): Promise<void> {
  const writeHead = (code: number): void => {
    if (!response.headersSent) response.writeHead(code, { ...headers, connection: 'close' });
  };
  const last = await stream({
    account,
    allocation,
    setStatus: writeHead,
    write: (piece, onSent) => {
      writeHead(status);
      response.write(piece, onSent);
    },
    abort: () => socket.destroy(),
  });
  if (socket.destroyed) return;
  writeHead(status);
  response.end(last);
  whenFirst(response, () => {
    const timer = clock.after(last === '' ? COMPLETION_MS : LAST_READ_MS, () => socket.destroy());
    socket.once('close', () => timer.cancel());
  });
}

/**
 * Aborts a stream when its client half-closes. A disconnected client looks the same, and an idle
 * stream would need two progress reports to tell them apart.
 */
export function abortAtHalfClose(
  { request: { socket }, response }: Exchange,
  abort: AbortController,
): void {
  const end = (): void => abort.abort(DISCONNECTED);
  whenFirst(response, () => {
    if (socket.readableEnded) end();
    else socket.once('end', end);
  });
  // After an error response, the connection can carry further requests.
  response.once('close', () => socket.off('end', end));
}

/** Runs once the response has the socket, which a pipelined one gets after the earlier ones. */
function whenFirst(response: ServerResponse, run: () => void): void {
  if (response.socket === null) response.once('socket', run);
  else run();
}
