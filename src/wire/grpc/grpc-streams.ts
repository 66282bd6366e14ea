// Streams of frames over gRPC, one function for each end of each kind. Every stream that is dialled
// has a channel of its own, which is to say a TCP connection, a fresh look at DNS, and no
// reconnecting behind our back: a broken stream is reported at once, and its owner decides when to
// try again.

import type {
  ChannelOptions,
  ClientDuplexStream,
  ClientWritableStream,
  MethodDefinition,
  ServerDuplexStream,
  ServerReadableStream,
  ServiceError,
  sendUnaryData,
} from '@grpc/grpc-js';
import { Client, credentials, status } from '@grpc/grpc-js';
import { MatrixError } from '../../kernel/errors.ts';
import { ERROR_TRAILER } from '../protobuf/status.ts';
import { messageBytes } from '../streams/frame-queue.ts';
import type { Link, LinkEvents } from '../streams/link.ts';
import { OneClose } from '../streams/one-close.ts';
import { fromServiceError, toServiceError } from './grpc.ts';
import { WINDOW_BYTES } from './server-windows.ts';

const MIB = 1024 * 1024;
const MESSAGE_BYTES_MAX = 64 * MIB;
const KEEPALIVE_TIMEOUT_MS = 5000;

/** An accepted stream asks its writer to wait from here on, as a socket does. */
const UNSENT_BYTES_MAX = 64 * 1024;

/** Of both ends. */
export const STREAM_OPTIONS: ChannelOptions = {
  'grpc.max_send_message_length': MESSAGE_BYTES_MAX,
  'grpc.max_receive_message_length': MESSAGE_BYTES_MAX,
  // A host that died without a word is noticed after 5 to 10 seconds.
  'grpc.keepalive_time_ms': 5000,
  'grpc.keepalive_timeout_ms': KEEPALIVE_TIMEOUT_MS,
  'grpc.keepalive_permit_without_calls': 1,
  // Clients heed it; for servers see there.
  'grpc-node.flow_control_window': WINDOW_BYTES,
};

const DIAL_OPTIONS: ChannelOptions = {
  ...STREAM_OPTIONS,
  'grpc.use_local_subchannel_pool': 1,
  'grpc.enable_retries': 0,
  'grpc.enable_http_proxy': 0,
  'grpc.service_config_disable_resolution': 1,
};

export interface DialTarget<Sent, Received> {
  /**
   * `host:port`. What is no address closes the stream with UNAVAILABLE, as one does that is not
   * there.
   */
  readonly address: string;
  readonly method: MethodDefinition<Sent, Received>;
  /** Replaces the default of 5 s. */
  readonly keepaliveTimeoutMs?: number;
}

/** Frames both ways. */
export function dialDuplex<Sent, Received>(
  target: DialTarget<Sent, Received>,
  events: LinkEvents<Received>,
): Link<Sent> {
  const client = openClient(target);
  if (client === undefined) return nowhere(target.address, events);
  const { path, requestSerialize, responseDeserialize } = target.method;
  const call: ClientDuplexStream<Sent, Received> = client.makeBidiStreamRequest(
    path,
    requestSerialize,
    responseDeserialize,
  );
  const { close, handle } = dialled({ client, call }, events);
  let isOver = false;
  let isOk = false;
  const finish = (): void => {
    if (isOver && isOk) close.now(undefined);
  };
  call.on('data', (frame: Received) => close.unlessClosed(() => events.onFrame(frame)));
  call.on('end', () => {
    close.unlessClosed(() => events.onEnd());
    isOver = true;
    finish();
  });
  call.on('status', ({ code }) => {
    isOk = code === status.OK;
    finish();
  });
  return { ...handle, pause: () => call.pause(), resume: () => call.resume() };
}

/** Frames there, one back at the end. */
export function dialUpload<Sent, Received>(
  target: DialTarget<Sent, Received>,
  events: LinkEvents<Received>,
): Link<Sent> {
  const client = openClient(target);
  if (client === undefined) return nowhere(target.address, events);
  const { path, requestSerialize, responseDeserialize } = target.method;
  const call: ClientWritableStream<Sent> = client.makeClientStreamRequest(
    path,
    requestSerialize,
    responseDeserialize,
    (error: ServiceError | null, response?: Received) => {
      if (error !== null) {
        close.now(toLinkError(error));
        return;
      }
      if (response !== undefined) close.unlessClosed(() => events.onFrame(response));
      close.unlessClosed(() => events.onEnd());
      close.now(undefined);
    },
  );
  const { close, handle } = dialled({ client, call }, events);
  // One small answer is all that comes in: there is nothing to pause.
  return { ...handle, pause: () => {}, resume: () => {} };
}

/** `accept` gets the accepting end of the stream and says what its events do. */
export function acceptDuplex<Received, Sent>(
  call: ServerDuplexStream<Received, Sent>,
  accept: (link: Link<Sent>) => LinkEvents<Received>,
): void {
  const close = new OneClose((error) => events.onClose(error));
  // grpc-js counts messages and not bytes, so its own `drain` would allow 16 of any size.
  let unsentBytes = 0;
  let isBlocked = false;
  const events = accept({
    write: (frame) => {
      if (close.isClosed || call.writableEnded) return true;
      const bytes = messageBytes(frame);
      unsentBytes += bytes;
      call.write(frame, () => {
        unsentBytes -= bytes;
        if (!isBlocked || unsentBytes > 0) return;
        isBlocked = false;
        close.unlessClosed(() => events.onDrain());
      });
      isBlocked ||= unsentBytes >= UNSENT_BYTES_MAX;
      return !isBlocked;
    },
    end: () => {
      if (!close.isClosed) call.end();
    },
    destroy: (error) => {
      if (close.soon(error)) call.emit('error', toServiceError(error));
    },
    pause: () => call.pause(),
    resume: () => call.resume(),
  });
  call.on('data', (frame: Received) => close.unlessClosed(() => events.onFrame(frame)));
  call.on('end', () => close.unlessClosed(() => events.onEnd()));
  call.on('finish', () => close.now(undefined));
  call.on('cancelled', () => close.now(lost()));
  call.on('error', () => close.now(lost()));
}

export function acceptUpload<Received, Sent>(
  stream: {
    readonly call: ServerReadableStream<Received, Sent>;
    readonly respond: sendUnaryData<Sent>;
  },
  accept: (link: Link<Sent>) => LinkEvents<Received>,
): void {
  const { call, respond } = stream;
  let response: Sent | undefined;
  const close = new OneClose((error) => events.onClose(error));
  const events = accept({
    write: (frame) => {
      response = frame;
      return true;
    },
    end: () => {
      if (!close.soon(undefined)) return;
      const nothing = new MatrixError('INTERNAL', 'Stream was ended without answer');
      if (response === undefined) respond(toServiceError(nothing));
      else respond(null, response);
    },
    destroy: (error) => {
      if (close.soon(error)) respond(toServiceError(error));
    },
    pause: () => call.pause(),
    resume: () => call.resume(),
  });
  call.on('data', (frame: Received) => close.unlessClosed(() => events.onFrame(frame)));
  call.on('end', () => close.unlessClosed(() => events.onEnd()));
  call.on('cancelled', () => close.now(lost()));
  call.on('error', () => close.now(lost()));
}

/** Undefined for what is no address: peers say theirs themselves, and may say anything. */
function openClient<Sent, Received>(target: DialTarget<Sent, Received>): Client | undefined {
  const { address, keepaliveTimeoutMs = KEEPALIVE_TIMEOUT_MS } = target;
  const options = { ...DIAL_OPTIONS, 'grpc.keepalive_timeout_ms': keepaliveTimeoutMs };
  try {
    return new Client(address, credentials.createInsecure(), options);
  } catch {
    return undefined; // gRPC cannot make anything of it, and has no code to tell that by.
  }
}

/** The part of a dialled stream that sends. */
interface DialledCall<Sent> {
  readonly writableEnded: boolean;
  write(frame: Sent): boolean;
  end(): void;
  cancel(): void;
  on(event: 'drain', listener: () => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
}

/** What both kinds of dialled stream have in common. */
function dialled<Sent>(
  { client, call }: { client: Client; call: DialledCall<Sent> },
  events: Pick<LinkEvents<never>, 'onDrain' | 'onClose'>,
): { handle: Pick<Link<Sent>, 'write' | 'end' | 'destroy'>; close: OneClose } {
  const close = new OneClose((error) => {
    client.close();
    events.onClose(error);
  });
  call.on('drain', () => close.unlessClosed(() => events.onDrain()));
  call.on('error', (error: Error) => close.now(toLinkError(error)));
  return {
    close,
    handle: {
      write: (frame) => close.isClosed || call.writableEnded || call.write(frame),
      end: () => {
        if (!close.isClosed) call.end();
      },
      destroy: (error) => {
        if (close.soon(error)) call.cancel();
      },
    },
  };
}

/** A stream that was closed before it was opened. */
function nowhere<Sent>(address: string, events: Pick<LinkEvents<never>, 'onClose'>): Link<Sent> {
  const text = `${JSON.stringify(address)} is no address that can be reached`;
  new OneClose((error) => events.onClose(error)).soon(new MatrixError('UNAVAILABLE', text));
  return { write: () => true, end: () => {}, destroy: () => {}, pause: () => {}, resume: () => {} };
}

function lost(): MatrixError {
  return new MatrixError('UNAVAILABLE', 'Connection was lost');
}

/**
 * The peer's own word when there is one; whatever else gRPC says means that the connection is gone.
 */
function toLinkError(error: Error & Partial<ServiceError>): MatrixError {
  if (error.metadata?.get(ERROR_TRAILER)[0] !== undefined) return fromServiceError(error);
  return new MatrixError('UNAVAILABLE', reasonIn(error.details ?? error.message), { cause: error });
}

/** How grpc-js tells why there is no connection: only what is in the middle is of use. */
const NO_CONNECTION = /Last error: (?:Error: )?(.*?)(?: \([^()]*Z\))?\.? Resolution note:/;

/** What a server says to a node that came to its port for users. */
const NO_PEER_HERE = /does not implement the method \/matrixkv\.v1\.Peer\//;

function reasonIn(details: string): string {
  if (NO_PEER_HERE.test(details))
    return 'This is a client port; nodes must connect to the peer port (--listen)';
  const reason = NO_CONNECTION.exec(details)?.[1] ?? details;
  if (reason.startsWith('connect ECONNREFUSED ')) return 'connection refused';
  return reason === 'Protocol error' ? `${reason}, as of a port for HTTP/1 alone` : reason;
}
