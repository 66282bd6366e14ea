// What a connection speaks, told by its first bytes: our own frames, HTTP/2 and so gRPC, or
// something else, which is a matter of HTTP/1 (ADR 0023). What was read to see that is put back.

import type { Socket } from 'node:net';
import type { Clock } from '../../kernel/clock.ts';

/** `none`: it ended before it said enough. */
export type Protocol = 'frames' | 'http2' | 'http1' | 'none';

/**
 * Both ends begin with it before they send frames. It is as long as the preface of HTTP/2, so that
 * whoever waits for that one has enough to refuse this one. To HTTP/1 it is a whole request, with a
 * method and a version that nobody knows. Were the frames ever to change, they would get another
 * preface, and older releases would answer it like any other nonsense.
 */
export const FRAMES_PREFACE = Buffer.from('MATRIXKV * STREAMS/1\r\n\r\n');

const PREFACES: readonly (readonly [Protocol, Buffer])[] = [
  ['frames', FRAMES_PREFACE],
  // What every HTTP/2 client sends first (RFC 9113, 3.4). No request of HTTP/1 begins like it.
  ['http2', Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')],
];

export interface DetectOptions {
  readonly clock: Clock;
  /** Who has not said enough by then is left to HTTP/1, whose time-outs end it. */
  readonly idleTimeoutMs: number;
  /**
   * Called once. All bytes are in the socket then, and nobody listens to it but who is told. With
   * `none` it is destroyed.
   */
  readonly decide: (protocol: Protocol) => void;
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
    decide(protocol);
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
  // The close that follows an error tells enough.
  const ignore = (): void => {};
  const timer = clock.after(idleTimeoutMs, () => finish('http1'));
  socket.on('readable', onReadable).on('end', giveUp).on('close', giveUp).on('error', ignore);
}

/** Undefined while these bytes may still become one or the other. */
function protocolOf(head: Buffer): Protocol | undefined {
  for (const [protocol, preface] of PREFACES) {
    const length = Math.min(head.length, preface.length);
    if (!head.subarray(0, length).equals(preface.subarray(0, length))) continue;
    return length === preface.length ? protocol : undefined;
  }
  return 'http1';
}
