// A TCP proxy that stops a transfer at a chosen point, so that a test can inject a fault in the
// middle of it, however fast the machine is.

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

type Direction = 'upload' | 'download';

interface Trigger {
  readonly direction: Direction;
  leftBytes: number;
  readonly trip: () => void;
}

export class Tripwire {
  readonly #target: URL;
  readonly #server: Server = createServer((socket) => this.#accept(socket));
  readonly #sockets = new Set<Socket>();
  #trigger: Trigger | undefined;

  private constructor(target: URL) {
    this.#target = target;
  }

  static async start(targetUrl: string): Promise<Tripwire> {
    const tripwire = new Tripwire(new URL(targetUrl));
    await once(tripwire.#server.listen(0, '127.0.0.1'), 'listening');
    return tripwire;
  }

  get url(): string {
    // A TCP server has such an address.
    return `${this.#target.protocol}//127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Resolves after that many bytes. From then on, it drops the data in that direction. */
  stopAfter(bytes: number, direction: Direction): Promise<void> {
    return new Promise((trip) => {
      this.#trigger = { direction, leftBytes: bytes, trip };
    });
  }

  /** Closes all connections, and lets new ones work. */
  reset(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#trigger = undefined;
  }

  close(): void {
    this.reset();
    this.#server.close();
  }

  #accept(client: Socket): void {
    const server = connect(Number(this.#target.port), this.#target.hostname);
    this.#forward('upload', { from: client, to: server });
    this.#forward('download', { from: server, to: client });
  }

  #forward(direction: Direction, { from, to }: { from: Socket; to: Socket }): void {
    this.#sockets.add(from.setNoDelay());
    // `close` follows.
    from.on('error', () => {});
    from.on('close', () => {
      this.#sockets.delete(from);
      to.end();
    });
    from.on('data', (data: Buffer) => {
      const trigger = this.#trigger;
      if (trigger?.direction !== direction) return void to.write(data);
      const passed = data.subarray(0, trigger.leftBytes);
      to.write(passed);
      trigger.leftBytes -= passed.length;
      if (trigger.leftBytes === 0) trigger.trip();
    });
  }
}
