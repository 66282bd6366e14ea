// Detects the protocol of a connection from its first bytes: the native protocol, HTTP/2 (gRPC), or
// otherwise HTTP/1 (ADR 0023). The bytes that were read are pushed back onto the socket.

import type { Socket } from 'node:net';
import { afterSilence, type Clock } from '../../kernel/clock.ts';

/** `none`: the connection closed before the protocol could be detected. */
export type Protocol = 'frames' | 'http2' | 'http1' | 'none';

/**
 * Both ends send this before any frame. It is at least as long as the HTTP/2 preface, so an HTTP/2
 * server receives enough bytes to reject it. An HTTP/1 server sees a complete request with an
 * unknown method and version. A future frame format would get a different preface, which older
 * releases would reject like any other invalid request.
 */
export const FRAMES_PREFACE = Buffer.from('MATRIXKV * STREAMS/1\r\n\r\n');

const PREFACES: readonly (readonly [Protocol, Buffer])[] = [
  ['frames', FRAMES_PREFACE],
  // The HTTP/2 client preface (RFC 9113, 3.4). No HTTP/1 request starts with it.
  ['http2', Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')],
];

export interface DetectOptions {
  readonly clock: Clock;
  /** A connection that is undecided after this time is treated as HTTP/1, whose timeouts apply. */
  readonly idleTimeoutMs: number;
  /**
   * Called once, after all bytes are back in the socket and the detector has removed its listeners.
   * With `none`, the socket is destroyed. `connection` carries the protocol.
   */
  readonly decide: (protocol: Protocol, connection: Socket) => void;
}

/** `detectProtocol`, or a detector that terminates TLS and passes on the decrypted connection. */
export type ProtocolDetector = (socket: Socket, options: DetectOptions) => void;

/** The content type of the record that starts every TLS connection (RFC 8446, 5.1). */
const TLS_HANDSHAKE = 0x16;

/** Whether the bytes that `detectProtocol` has put back start a TLS handshake. */
export function startsWithTls(socket: Socket): boolean {
  const head: Buffer | null = socket.read();
  if (head !== null) socket.unshift(head);
  return head?.[0] === TLS_HANDSHAKE;
}

export function detectProtocol(
  socket: Socket,
  { clock, idleTimeoutMs, decide }: DetectOptions,
): void {
  let head = Buffer.alloc(0);
  const finish = (protocol: Protocol): void => {
    timer.cancel();
    socket.off('readable', onReadable).off('end', giveUp).off('close', giveUp).off('error', ignore);
    if (protocol !== 'none' && head.length > 0) socket.unshift(head);
    decide(protocol, socket);
  };
  const onReadable = (): void => {
    const bytes: Buffer | null = socket.read();
    if (bytes === null) return;
    head = Buffer.concat([head, bytes]);
    const protocol = protocolOf(head);
    if (protocol !== undefined) finish(protocol);
  };
  const giveUp = (): void => {
    finish('none');
    socket.destroy();
  };
  // The close event that follows an error is sufficient.
  const ignore = (): void => {};
  const timer = afterSilence(clock, idleTimeoutMs, () => finish('http1'));
  socket.on('readable', onReadable).on('end', giveUp).on('close', giveUp).on('error', ignore);
}

/** Returns undefined while the bytes are still a proper prefix of a preface. */
function protocolOf(head: Buffer): Protocol | undefined {
  for (const [protocol, preface] of PREFACES) {
    const length = Math.min(head.length, preface.length);
    if (!head.subarray(0, length).equals(preface.subarray(0, length))) continue;
    return length === preface.length ? protocol : undefined;
  }
  return 'http1';
}
