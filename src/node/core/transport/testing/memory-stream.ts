// An in-memory stream of frames: two ends, each a Link, and a pipe in each direction.

import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { MessageCodec } from '../../../../lib/wire/protobuf/message-codec.ts';
import type { Link, LinkEvents } from '../../../../lib/wire/streams/link.ts';
import { MemoryEnd } from './memory-end.ts';
import type { DeliveryPolicy } from './memory-pipe.ts';
import { MemoryPipe } from './memory-pipe.ts';

export interface MemoryStreamOptions<Request, RequestFrame, Response, ResponseFrame> {
  readonly clock: Clock;
  readonly policy: DeliveryPolicy;
  /** The address that opens the stream. */
  readonly from: string;
  /** The address that is dialled. */
  readonly to: string;
  readonly requests: MessageCodec<Request, RequestFrame>;
  readonly responses: MessageCodec<Response, ResponseFrame>;
  /** The event handlers of the dialling end. */
  readonly events: LinkEvents<ResponseFrame>;
  /** Called when the dial arrives. Returns undefined if no process is listening. */
  readonly accept: (link: Link<Response>) => LinkEvents<RequestFrame> | undefined;
  /** Called when both ends are closed. */
  readonly onDone: () => void;
}

/** The network's view of a stream, independent of its frame types. */
export interface MemoryStream {
  touches(address: string): boolean;
  /** Resets the connection at both ends. */
  break(reason: string): void;
  /** Kills the process at one end. The other end sees a connection reset. */
  kill(address: string): void;
}

/** The size of a dial or reset signal, for policies that depend on size. */
const SIGNAL_BYTES = 16;

export function openMemoryStream<Request, RequestFrame, Response, ResponseFrame>(
  options: MemoryStreamOptions<Request, RequestFrame, Response, ResponseFrame>,
): { readonly link: Link<Request>; readonly stream: MemoryStream } {
  const { clock, policy, from, to, requests, responses, onDone } = options;
  const breakBoth = (reason: string): void => {
    there.stop();
    back.stop();
    dialler.closeWith(lost(reason));
    accepted.closeWith(lost(reason));
  };
  const there = new MemoryPipe({ clock, policy, from, to, onBreak: breakBoth });
  const back = new MemoryPipe({ clock, policy, from: to, to: from, onBreak: breakBoth });
  const onClosed = (): void => {
    if (!dialler.isClosed || !accepted.isClosed) return;
    there.stop();
    back.stop();
    onDone();
  };
  const dialler = new MemoryEnd<Request, ResponseFrame>({
    clock,
    pipe: there,
    encode: requests.encode,
    decode: responses.decode,
    onClosed,
  });
  const accepted = new MemoryEnd<Response, RequestFrame>({
    clock,
    pipe: back,
    encode: responses.encode,
    decode: requests.decode,
    onClosed,
  });
  dialler.join(accepted, options.events);

  const arrive = (): void => {
    const events = options.accept(accepted);
    if (events === undefined) {
      accepted.vanish();
      dialler.closeWith(lost(`Connection to ${to} was refused`));
    } else {
      accepted.join(dialler, events);
    }
  };
  there.push({ bytes: SIGNAL_BYTES, arrive });

  return {
    link: dialler,
    stream: {
      touches: (address) => address === from || address === to,
      break: breakBoth,
      kill: (address) => {
        const [dead, other, pipe] =
          address === from ? [dialler, accepted, there] : [accepted, dialler, back];
        dead.vanish();
        pipe.push({ bytes: SIGNAL_BYTES, arrive: () => other.closeWith(lost('Connection reset')) });
      },
    },
  };
}

function lost(reason: string): MatrixError {
  return new MatrixError('UNAVAILABLE', reason);
}
