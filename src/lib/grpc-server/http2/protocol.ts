// The constants of HTTP/2 (RFC 9113), and the error that ends a connection.

export const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

export const FRAME = {
  data: 0,
  headers: 1,
  priority: 2,
  rstStream: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

export const FLAG = { ack: 1, endStream: 1, endHeaders: 4, padded: 8, priority: 0x20 } as const;

export const SETTING = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const;

export const ERROR = {
  none: 0,
  protocol: 1,
  internal: 2,
  flowControl: 3,
  streamClosed: 5,
  frameSize: 6,
  refusedStream: 7,
  cancel: 8,
  compression: 9,
  enhanceYourCalm: 11,
} as const;

export type ErrorCode = (typeof ERROR)[keyof typeof ERROR];

export const FRAME_HEADER_BYTES = 9;
/** The smallest limit that a peer can set. We neither accept nor send larger frames. */
export const PAYLOAD_BYTES_MAX = 16 * 1024;
/** The size of every flow-control window until a peer changes it. */
export const DEFAULT_WINDOW_BYTES = 65_535;
/** The limit of stream ids and windows. */
export const UINT31_MAX = 2 ** 31 - 1;

/** The client has broken the protocol or a limit. It gets the code and the text in a GOAWAY. */
export class ConnectionError extends Error {
  readonly code: ErrorCode;

  constructor(code: ErrorCode, text: string) {
    super(text);
    this.code = code;
  }
}
