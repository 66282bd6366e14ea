// Tracks the open outgoing streams of a wire, so that the wire can destroy them all.

import type { MatrixError } from '../../../lib/kernel/errors.ts';
import type { Link, LinkEvents } from '../../../lib/wire/streams/link.ts';

export class OpenLinks {
  readonly #links = new Set<Pick<Link<never>, 'destroy'>>();

  dial<Sent, Received>(
    events: LinkEvents<Received>,
    dial: (events: LinkEvents<Received>) => Link<Sent>,
  ): Link<Sent> {
    const link = dial({
      onFrame: (frame) => events.onFrame(frame),
      onProgress: () => events.onProgress?.(),
      onDrain: () => events.onDrain(),
      onEnd: () => events.onEnd(),
      onClose: (error) => {
        this.#links.delete(link);
        events.onClose(error);
      },
    });
    this.#links.add(link);
    return link;
  }

  breakAll(error: MatrixError): void {
    for (const link of this.#links) link.destroy(error);
  }
}
