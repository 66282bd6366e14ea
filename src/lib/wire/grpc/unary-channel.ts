// Calls a gRPC server that is not a node, such as an etcd.

import type { SecureContext } from 'node:tls';
import { Client, credentials, Metadata, type ServiceError, status } from '@grpc/grpc-js';
import { view } from '../../kernel/bytes.ts';
import { afterSilence, type Clock } from '../../kernel/clock.ts';
import { type ErrorCode, MatrixError } from '../../kernel/errors.ts';
import type { MessageCodec } from '../protobuf/message-codec.ts';
import { openSecureClient } from './grpc-streams.ts';

export interface ChannelTarget {
  /** `host:port`. */
  readonly address: string;
  /** Dials with TLS, and verifies the host name. Undefined for plain text. */
  readonly secureContext: SecureContext | undefined;
  /** A larger response fails with TOO_LARGE. */
  readonly responseBytesMax: number;
}

export interface UnaryMethod<Init, Response> {
  readonly name: string;
  readonly request: Pick<MessageCodec<Init, unknown>, 'encode'>;
  readonly response: Pick<MessageCodec<never, Response>, 'decode'>;
}

export interface UnaryCall<Init> {
  /** The full name of the service. */
  readonly service: string;
  readonly request: Init;
  readonly headers: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
}

export interface CallStream<Init, Response> extends Disposable {
  send(request: Init): void;
  /** Tells the server that no request follows. */
  end(): void;
  /** The timeout of the call applies to each response. The stream is over after a failure. */
  next(): Promise<Response>;
}

const CODES: Partial<Record<status, ErrorCode>> = {
  [status.INVALID_ARGUMENT]: 'INVALID_ARGUMENT',
  [status.DEADLINE_EXCEEDED]: 'TIMEOUT',
  [status.NOT_FOUND]: 'NOT_FOUND',
  [status.PERMISSION_DENIED]: 'PERMISSION_DENIED',
  [status.RESOURCE_EXHAUSTED]: 'TOO_LARGE',
  [status.FAILED_PRECONDITION]: 'PRECONDITION_FAILED',
  [status.OUT_OF_RANGE]: 'HISTORY_GONE',
  [status.UNIMPLEMENTED]: 'UNSUPPORTED',
  [status.UNAVAILABLE]: 'UNAVAILABLE',
  [status.UNAUTHENTICATED]: 'UNAUTHENTICATED',
};

export class UnaryChannel {
  readonly #client: Client;
  readonly #clock: Clock;

  /** Connects at the first call. Sends no keepalive pings, because many servers penalize them. */
  constructor({ address, secureContext, responseBytesMax }: ChannelTarget, clock: Clock) {
    this.#clock = clock;
    const options = {
      'grpc.max_receive_message_length': responseBytesMax,
      'grpc.use_local_subchannel_pool': 1,
      'grpc.enable_http_proxy': 0,
      'grpc.service_config_disable_resolution': 1,
    };
    this.#client =
      secureContext === undefined
        ? new Client(address, credentials.createInsecure(), options)
        : openSecureClient(address, { secureContext, options });
  }

  /** Rejects with a MatrixError that has the server's text. */
  call<Init, Response>(
    method: UnaryMethod<Init, Response>,
    { service, request, headers, timeoutMs }: UnaryCall<Init>,
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest(
        `/${service}/${method.name}`,
        (message: Init) => view(method.request.encode(message)),
        (bytes) => method.response.decode(bytes),
        request,
        metadataOf(headers),
        { deadline: this.#clock.wallNow() + timeoutMs },
        (error, response) => {
          if (error !== null) reject(toError(error));
          else if (response !== undefined) resolve(response);
        },
      );
    });
  }

  /** A bidirectional stream. The server waits while the caller does not read. */
  stream<Init, Response>(
    method: UnaryMethod<Init, Response>,
    { service, headers, timeoutMs }: Omit<UnaryCall<Init>, 'request'>,
  ): CallStream<Init, Response> {
    const call = this.#client.makeBidiStreamRequest(
      `/${service}/${method.name}`,
      (message: Init) => view(method.request.encode(message)),
      (bytes) => method.response.decode(bytes),
      metadataOf(headers),
    );
    let failure: MatrixError | undefined;
    call.on('error', (error: ServiceError | Error) => {
      // The iterator reports an error of its own when it closes the stream.
      if (!('details' in error)) return;
      const { code, text } = toError(error);
      // A server that shuts down resets or cancels its streams.
      failure ??= new MatrixError(code === 'INTERNAL' ? 'UNAVAILABLE' : code, text, {
        cause: error,
      });
    });
    const responses: AsyncIterator<Response> = call[Symbol.asyncIterator]();
    const next = async (): Promise<Response> => {
      const timer = afterSilence(this.#clock, timeoutMs, () => {
        failure ??= new MatrixError('TIMEOUT', 'Deadline exceeded');
        call.cancel();
      });
      const result = await responses.next().catch(() => undefined);
      timer.cancel();
      if (result?.done === false) return result.value;
      throw failure ?? new MatrixError('UNAVAILABLE', 'The stream has ended');
    };
    return {
      send: (request) => void call.write(request),
      end: () => void call.end(),
      next,
      [Symbol.dispose]: () => call.cancel(),
    };
  }

  /** Closes the channel, but lets calls in flight finish. */
  close(): void {
    this.#client.close();
  }
}

function metadataOf(headers: Readonly<Record<string, string>>): Metadata {
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(headers)) metadata.set(name, value);
  return metadata;
}

function toError(error: ServiceError): MatrixError {
  // grpc-js ends the reason of a failed connection with an empty note.
  const text = error.details.replace(/\. Resolution note: $/, '').replaceAll(/\s+/g, ' ');
  return new MatrixError(CODES[error.code] ?? 'INTERNAL', text, { cause: error });
}
