// Dials gRPC streams with grpc-js, and adapts them to `Link`. Every stream has its own channel, so
// it has its own TCP connection and DNS lookup, and grpc-js never reconnects it. A broken stream is
// reported at once, and its owner decides when to retry.

import { isIP } from 'node:net';
import { checkServerIdentity, type SecureContext } from 'node:tls';
import type {
  ChannelOptions,
  ClientDuplexStream,
  ClientWritableStream,
  MethodDefinition,
  ServiceError,
} from '@grpc/grpc-js';
import { Client, credentials, status } from '@grpc/grpc-js';
import { WINDOW_BYTES } from '../../grpc-server/http2/receive-window.ts';
import { reasonOf } from '../../kernel/error-text.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { parseHostPort } from '../../kernel/quantity.ts';
import { ERROR_TRAILER } from '../protobuf/status.ts';
import { MESSAGE_BYTES_MAX } from '../streams/frame-reader.ts';
import type { Link, LinkEvents } from '../streams/link.ts';
import { failedLink, OneClose } from '../streams/one-close.ts';
import { fromServiceError } from './grpc.ts';

const KEEPALIVE_TIMEOUT_MS = 5000;

const DIAL_OPTIONS: ChannelOptions = {
  'grpc.max_send_message_length': MESSAGE_BYTES_MAX,
  'grpc.max_receive_message_length': MESSAGE_BYTES_MAX,
  // Keepalive detects a dead host after 5 to 10 seconds.
  'grpc.keepalive_time_ms': 5000,
  'grpc.keepalive_timeout_ms': KEEPALIVE_TIMEOUT_MS,
  'grpc.keepalive_permit_without_calls': 1,
  'grpc-node.flow_control_window': WINDOW_BYTES,
  'grpc.use_local_subchannel_pool': 1,
  'grpc.enable_retries': 0,
  'grpc.enable_http_proxy': 0,
  'grpc.service_config_disable_resolution': 1,
};

export interface DialTarget<Sent, Received> {
  /** `host:port`. An invalid address fails with UNAVAILABLE, like an unreachable one. */
  readonly address: string;
  readonly method: MethodDefinition<Sent, Received>;
  /** Replaces the default of 5 s. */
  readonly keepaliveTimeoutMs?: number;
  /** Dials with TLS, and verifies the host name. Default: plain text. */
  readonly secureContext?: SecureContext | undefined;
}

export function dialDuplex<Sent, Received>(
  target: DialTarget<Sent, Received>,
  events: LinkEvents<Received>,
): Link<Sent> {
  const client = openClient(target);
  if (client instanceof MatrixError) return failedLink(client, events);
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

/** Opens a client-streaming call: many messages out, and one response at the end. */
export function dialUpload<Sent, Received>(
  target: DialTarget<Sent, Received>,
  events: LinkEvents<Received>,
): Link<Sent> {
  const client = openClient(target);
  if (client instanceof MatrixError) return failedLink(client, events);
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
  // Only one small response arrives, so there is nothing to pause.
  return { ...handle, pause: () => {}, resume: () => {} };
}

/**
 * Returns an error for an invalid address. Peers report their own addresses, so any text is
 * possible.
 */
function openClient<Sent, Received>(target: DialTarget<Sent, Received>): Client | MatrixError {
  const { address, secureContext, keepaliveTimeoutMs = KEEPALIVE_TIMEOUT_MS } = target;
  const options = { ...DIAL_OPTIONS, 'grpc.keepalive_timeout_ms': keepaliveTimeoutMs };
  try {
    if (secureContext === undefined) {
      return new Client(address, credentials.createInsecure(), options);
    }
    return openSecureClient(address, { secureContext, options });
  } catch (cause) {
    // grpc-js has no error code for an address that it cannot parse.
    const text = `${JSON.stringify(address)} is not a valid address (${reasonOf(cause)})`;
    return new MatrixError('UNAVAILABLE', text, { cause });
  }
}

/**
 * grpc-js always sends the host as the TLS server name, and Node rejects an IP address there
 * (grpc-node#1919). An address is therefore dialed under a placeholder, and verified as itself.
 */
export function openSecureClient(
  address: string,
  { secureContext, options }: { secureContext: SecureContext; options: ChannelOptions },
): Client {
  const host = parseHostPort(address)?.host ?? '';
  if (isIP(host) === 0) {
    return new Client(address, credentials.createFromSecureContext(secureContext), options);
  }
  const verified = credentials.createFromSecureContext(secureContext, {
    checkServerIdentity: (_placeholder, certificate) => checkServerIdentity(host, certificate),
  });
  const placeholder = { 'grpc.ssl_target_name_override': 'ip-address.invalid' };
  return new Client(address, verified, { ...options, ...placeholder });
}

/** The sending side of a dialled stream. */
interface DialledCall<Sent> {
  readonly writableEnded: boolean;
  write(frame: Sent): boolean;
  end(): void;
  cancel(): void;
  on(event: 'drain', listener: () => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
}

/** The logic that both kinds of dialled stream share. */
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

/**
 * Returns the peer's own error if it sent one. Any other gRPC error means that the connection is
 * lost.
 */
function toLinkError(error: Error & Partial<ServiceError>): MatrixError {
  if (error.metadata?.get(ERROR_TRAILER)[0] !== undefined) return fromServiceError(error);
  return new MatrixError('UNAVAILABLE', reasonIn(error.details ?? error.message), { cause: error });
}

/** Extracts the cause from the connection error message of grpc-js. */
const NO_CONNECTION = /Last error: (?:Error: )?(.*?)(?: \([^()]*Z\))?\.? Resolution note:/;

/** The error that a node gets when it dials a client port instead of a peer port. */
const NO_PEER_HERE = /does not implement the method \/matrixkv\.v1\.Peer\//;

function reasonIn(details: string): string {
  if (NO_PEER_HERE.test(details))
    return 'This is a client port; nodes must connect to the peer port (--listen)';
  const reason = NO_CONNECTION.exec(details)?.[1] ?? details;
  if (reason.startsWith('connect ECONNREFUSED ')) return 'connection refused';
  return reason === 'Protocol error' ? `${reason}; the port may serve only HTTP/1` : reason;
}
