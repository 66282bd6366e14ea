// Dials and accepts streams of the native protocol, one per TCP connection. The dialing side sends
// a preface and then waits for the same preface in response. Any other response suggests a
// gRPC-only peer: an HTTP/2 proxy, which rejects an unknown preface
// (RFC 9113, 3.4). No message has been sent at that point, so the stream is reopened over gRPC.
// Callers never have to remember which protocol a peer supports.

import type { Socket } from 'node:net';
import { utf8 } from '../../kernel/bytes.ts';
import { afterSilence, type Clock } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { parseHostPort } from '../../kernel/quantity.ts';
import type { MessageCodec } from '../protobuf/message-codec.ts';
import type { Method, Service } from '../protobuf/service.ts';
import { toTrailer } from '../protobuf/status.ts';
import { FRAME_KINDS, smallFrame } from '../streams/frame-reader.ts';
import { LateLink } from '../streams/late-link.ts';
import type { ClientLink, Link, LinkEvents } from '../streams/link.ts';
import { type Connector, connectPlain } from './connector.ts';
import { detectProtocol, FRAMES_PREFACE, type Protocol } from './first-bytes.ts';
import { FrameSocket } from './frame-socket.ts';
import { TcpLink } from './tcp-link.ts';

/** One method of a service, for both ends of a stream. */
export interface StreamMethod<Request, Response> {
  readonly path: string;
  readonly request: MessageCodec<Request, Request>;
  readonly response: MessageCodec<Response, Response>;
}

export function toStreamMethod<Request, Response>(
  { typeName }: Pick<Service, 'typeName'>,
  { name, request, response }: Method<Request, Response>,
): StreamMethod<Request, Response> {
  return { path: `/${typeName}/${name}`, request, response };
}

export interface TcpTarget<Sent, Received> {
  /** `host:port` */
  readonly address: string;
  readonly stream: StreamMethod<Sent, Received>;
  readonly clock: Clock;
  /** Falls back to gRPC if the peer accepts the connection but sends no preface in this time. */
  readonly prefaceTimeoutMs: number;
  /** Defaults to plain TCP. */
  readonly connect?: Connector | undefined;
  /** Opens the same stream over gRPC. With a TLS connector, it must use TLS too, or fail. */
  readonly dialGrpc: (events: LinkEvents<Received>) => Link<Sent>;
}

export function dialTcp<Sent, Received>(
  target: TcpTarget<Sent, Received>,
  events: LinkEvents<Received>,
): Link<Sent> {
  const { clock, prefaceTimeoutMs, dialGrpc, connect = connectPlain } = target;
  const place = parseHostPort(target.address);
  // gRPC supports more address formats, and reports invalid ones.
  if (place === undefined) return dialGrpc(events);
  const abort = new AbortController();
  const link = new LateLink<Sent>({ events, giveUp: () => abort.abort() });
  const negotiate = (socket: Socket): void => {
    socket.write(FRAMES_PREFACE);
    const decide = (protocol: Protocol): void => {
      if (protocol === 'frames') {
        link.carryBy(() => openStream(socket, target, events));
        return;
      }
      socket.destroy();
      link.carryBy(() => dialGrpc(events));
    };
    detectProtocol(socket, { clock, idleTimeoutMs: prefaceTimeoutMs, decide });
  };
  connect(place, abort.signal).then(negotiate, (error) => link.fail(MatrixError.from(error)));
  return link;
}

/** The peer's preface has not been consumed from `socket` yet. */
function openStream<Sent, Received>(
  socket: Socket,
  { clock, stream }: TcpTarget<Sent, Received>,
  events: LinkEvents<Received>,
): Link<Sent> {
  socket.read(FRAMES_PREFACE.length);
  const frames = new FrameSocket(socket, clock);
  frames.write(smallFrame(FRAME_KINDS.open, utf8(stream.path)));
  const { request, response } = stream;
  return new TcpLink({
    frames,
    sent: request,
    received: response,
    side: 'dialled',
    accept: () => events,
  });
}

/** Maps the path of each stream to the handler for its connections. */
export type ServedStreams = ReadonlyMap<string, (frames: FrameSocket) => void>;

/** Creates an entry of `ServedStreams`. `accept` takes the link and returns its event handlers. */
export function served<Received, Sent>(
  method: Omit<StreamMethod<Received, Sent>, 'request'> & {
    readonly request: Pick<MessageCodec<never, Received>, 'decode'>;
    readonly onAuthorized?: (socket: Socket) => void;
  },
  accept: (link: ClientLink<Sent>) => LinkEvents<Received>,
): readonly [string, (frames: FrameSocket) => void] {
  const { path, request: received, response: sent, onAuthorized } = method;
  const options = { sent, received, side: 'accepted', accept, onAuthorized } as const;
  return [path, (frames) => void new TcpLink({ frames, ...options })];
}

/** A connection that has not named its stream within this time is closed. */
const OPENING_MS = 5000;
const OPENING_BYTES_MAX = 1024;
const CLIENT_PORT = 'This is a client port; nodes must connect to the peer port (--listen)';

/** Accepts a connection that starts with the native preface, which has not been consumed yet. */
export function acceptTcp(
  socket: Socket,
  { clock, streams }: { readonly clock: Clock; readonly streams: ServedStreams },
): void {
  socket.read(FRAMES_PREFACE.length);
  socket.write(FRAMES_PREFACE);
  const frames = new FrameSocket(socket, clock);
  const timer = afterSilence(clock, OPENING_MS, () => frames.destroy());
  frames.listen({
    frameBytesMax: OPENING_BYTES_MAX,
    onFrame: ({ kind, body }) => {
      timer.cancel();
      const take = kind === FRAME_KINDS.open ? streams.get(body.toString()) : undefined;
      if (take === undefined) rejectStream(frames, new MatrixError('UNAVAILABLE', CLIENT_PORT));
      else take(frames);
    },
    onDrain: () => {},
    onClose: () => timer.cancel(),
  });
}

/** Like `acceptTcp`, but responds with the error without reading which stream is wanted. */
export function rejectTcp(
  socket: Socket,
  { clock, error }: { readonly clock: Clock; readonly error: MatrixError },
): void {
  socket.write(FRAMES_PREFACE);
  rejectStream(new FrameSocket(socket, clock), error);
}

/** Sends the error and closes the connection. */
export function rejectStream(frames: FrameSocket, error: MatrixError): void {
  frames.write(smallFrame(FRAME_KINDS.error, toTrailer(error)));
  frames.finish();
}
