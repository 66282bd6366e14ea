// The status that ends a call, and the header blocks of a response.

import { view } from '../kernel/bytes.ts';
import { encodeFields, type Field } from './http2/hpack.ts';

export const STATUS = {
  ok: 0,
  deadlineExceeded: 4,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  unimplemented: 12,
  internal: 13,
} as const;

/** Names are in lower case. Bytes need a name that ends in `-bin`, and text must be ASCII. */
export type Metadata = Readonly<Record<string, string | Uint8Array>>;

export interface Status {
  readonly code: number;
  readonly details: string;
  readonly metadata?: Metadata;
}

export const OK: Status = { code: STATUS.ok, details: '' };

/** A request that violates gRPC's protocol, or a limit on its messages. */
export class StatusError extends Error {
  readonly status: Status;

  constructor(code: number, details: string) {
    super(details);
    this.status = { code, details };
  }
}

/** Details can quote the request, and many clients accept only 8 KiB of trailers. */
const DETAILS_LENGTH_MAX = 2048;

const RESPONSE: readonly Field[] = [
  [':status', '200'],
  ['content-type', 'application/grpc'],
];
const USUAL_HEADERS = encodeFields(RESPONSE);
const USUAL_TRAILERS = encodeFields([['grpc-status', '0']]);

export const NOT_GRPC = {
  headers: encodeFields([
    [':status', '415'],
    ['content-type', 'text/plain'],
  ]),
  body: Buffer.from('HTTP/2 serves only gRPC here. Use HTTP/1.1 for other requests.\n'),
};

export function headersOf(metadata: Metadata | undefined): Buffer {
  return metadata === undefined
    ? USUAL_HEADERS
    : encodeFields([...RESPONSE, ...fieldsOf(metadata)]);
}

export function trailersOf(status: Status): Buffer {
  if (status === OK) return USUAL_TRAILERS;
  const { code, details, metadata = {} } = status;
  // `encodeURI` throws on an unpaired surrogate.
  const message = encodeURI(details.slice(0, DETAILS_LENGTH_MAX).toWellFormed());
  return encodeFields(fieldsOf({ 'grpc-status': `${code}`, 'grpc-message': message, ...metadata }));
}

function fieldsOf(metadata: Metadata): Field[] {
  return Object.entries(metadata).map(([name, value]) => [
    name,
    typeof value === 'string' ? value : view(value).toString('base64').replace(/=+$/, ''),
  ]);
}

export function noRequest(): StatusError {
  return new StatusError(STATUS.unimplemented, 'Received no request message');
}

export function secondRequest(): StatusError {
  return new StatusError(STATUS.unimplemented, 'Received a second request message in a unary call');
}

/** The text is grpc-js's, which clients may match. */
export function messageTooLong(bytes: number, bytesMax: number): StatusError {
  const text = `Received message larger than max (${bytes} vs ${bytesMax})`;
  return new StatusError(STATUS.resourceExhausted, text);
}

export function incompleteRequest(): StatusError {
  return new StatusError(STATUS.internal, 'A request is incomplete');
}
