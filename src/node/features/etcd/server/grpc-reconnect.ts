// Makes a client reconnect when its certificate is outdated, or its keyspace is gone. Clients of
// etcd keep their connections. For a new one, they reload the certificate and resolve the address.

import type { CertificateState } from '../../../../lib/auth/access-control.ts';
import type { Call } from '../../../../lib/grpc-server/call.ts';
import type { Connection } from '../../../../lib/grpc-server/http2/connection.ts';
import { ERROR } from '../../../../lib/grpc-server/http2/protocol.ts';
import type { Clock, Timer } from '../../../../lib/kernel/clock.ts';
import { hasCode } from '../../../../lib/kernel/errors.ts';
import { etcdError, failureOf } from '../etcd-error.ts';
import type { OpenedCall } from './open-call.ts';

const LEAD_MS_MAX = 30_000;
/** A timer cannot wait for more than 24 days. */
const WAIT_MS_MAX = 86_400_000;
const LEAD_STEPS = 61;
/** Limits the handshakes of a client that keeps being rejected. */
const GONE_GRACE_MS = 500;

/** Closes the connections to a keyspace that is gone, because it may have moved (ADR 0086). */
export class GoneKeyspaces {
  readonly #clock: Clock;
  readonly #closing = new WeakSet<Connection>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  noteFailure({ connection }: Call, error: unknown): void {
    if (!mayBeGone(error) || this.#closing.has(connection)) return;
    this.#closing.add(connection);
    const timer = this.#clock.after(GONE_GRACE_MS, () => connection.goAway());
    connection.socket.once('close', () => timer.cancel());
  }
}

/**
 * Sends GOAWAY before the certificate is outdated, even on an idle connection. gRPC retries a
 * refused call only once, so a write would fail if the connections to two nodes refused it in turn.
 * For the same reason, the time varies with the client's port, which staggers the connections.
 */
export function closeBeforeOutdated(
  connection: Connection,
  { clock, outdatedAt }: { readonly clock: Clock; readonly outdatedAt: number },
): void {
  const spread = ((connection.socket.remotePort ?? 0) % LEAD_STEPS) / LEAD_STEPS;
  const leadMs = Math.min(LEAD_MS_MAX, (outdatedAt - clock.wallNow()) / 2);
  const closeAt = outdatedAt - leadMs * (1 - spread / 2);
  let timer: Timer | undefined;
  const closeIfDue = (): void => {
    const leftMs = closeAt - clock.wallNow();
    if (leftMs <= 0) connection.goAway();
    else timer = clock.after(Math.min(leftMs, WAIT_MS_MAX), closeIfDue);
  };
  connection.socket.once('close', () => timer?.cancel());
  closeIfDue();
}

/** Returns true if it has refused the call, which gRPC then repeats on a new connection. */
export function refuseOutdated(call: Call, state: CertificateState): boolean {
  if (state === 'current') return false;
  call.connection.goAway();
  // A call with a rejected certificate gets its denial, because the next one may be no better.
  if (state === 'rejected') return false;
  call.reset(ERROR.refusedStream);
  return true;
}

/** Ends a stream with `server stopped`, which clients resume from, and not with a final denial. */
export function endingWhenOutdated(
  call: Call,
  { opened, stateOf }: { readonly opened: OpenedCall; stateOf(): CertificateState },
): OpenedCall {
  const authorize = (): void => {
    if (stateOf() !== 'outdated') {
      opened.authorize();
      return;
    }
    call.connection.goAway();
    throw etcdError('stopped');
  };
  return { ...opened, authorize };
}

/** With `--auth`, a deletion shows as the end of the caller's permission, login or authority. */
function mayBeGone(error: unknown): boolean {
  if (failureOf(error) === 'keyspaceNotFound') return true;
  return hasCode(error, 'PERMISSION_DENIED') || hasCode(error, 'UNAUTHENTICATED');
}
