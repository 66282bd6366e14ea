// A TCP relay that simulates a slow link or a NAT. It buffers without limit, so a sender learns
// nothing about its progress from its own socket.

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { FRAMES_PREFACE } from '../../../src/lib/wire/tcp/first-bytes.ts';

const TICK_MS = 20;

export interface RelayOptions {
  readonly targetPort: number;
  /** For each direction, shared by all connections. Unlimited by default. */
  readonly bytesPerSecond?: number;
  /** Rejects the native protocol, as a proxy for HTTP/2 does. */
  readonly isGrpcOnly?: boolean;
}

export class Relay implements Disposable {
  /** Bytes accepted towards the target, and from it. */
  readonly bytes = { up: 0, down: 0 };
  readonly #options: RelayOptions;
  readonly #server = createServer({ noDelay: true }, (socket) => this.#accept(socket));
  readonly #sockets = new Set<Socket>();
  readonly #dropped = new Set<Socket>();
  readonly #queues = { up: new Map<Socket, Buffer>(), down: new Map<Socket, Buffer>() };
  readonly #timer = setInterval(() => this.#tick(), TICK_MS);
  #tickedAt = performance.now();

  private constructor(options: RelayOptions) {
    this.#options = options;
  }

  static async open(options: RelayOptions): Promise<Relay> {
    const relay = new Relay(options);
    await once(relay.#server.listen(0, '127.0.0.1'), 'listening');
    return relay;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Silently drops all further traffic on the open connections. New connections work. */
  dropConnections(): void {
    for (const socket of this.#sockets) this.#dropped.add(socket);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #accept(client: Socket): void {
    const server = connect({ host: '127.0.0.1', port: this.#options.targetPort, noDelay: true });
    client.once('data', (first: Buffer) => {
      if (this.#options.isGrpcOnly === true && first.equals(FRAMES_PREFACE)) client.destroy();
    });
    this.#pass('up', { from: client, to: server });
    this.#pass('down', { from: server, to: client });
  }

  #pass(direction: 'up' | 'down', { from, to }: { from: Socket; to: Socket }): void {
    const queue = this.#queues[direction];
    this.#sockets.add(from);
    from.on('error', () => {}); // `close` follows.
    from.on('close', () => {
      queue.delete(to);
      if (!this.#dropped.has(from)) to.end();
    });
    from.on('data', (chunk: Buffer) => {
      if (this.#dropped.has(from) || from.destroyed) return;
      this.bytes[direction] += chunk.length;
      if (this.#options.bytesPerSecond === undefined) to.write(chunk);
      else queue.set(to, Buffer.concat([queue.get(to) ?? Buffer.alloc(0), chunk]));
    });
  }

  #tick(): void {
    // Timers are late on a loaded machine, which must not slow the link down.
    const elapsedMs = performance.now() - this.#tickedAt;
    this.#tickedAt += elapsedMs;
    const bytesPerTick = Math.ceil(((this.#options.bytesPerSecond ?? 0) * elapsedMs) / 1000);
    for (const queue of Object.values(this.#queues)) {
      let leftBytes = bytesPerTick;
      let leftSockets = queue.size;
      for (const [to, waiting] of [...queue].sort(([, a], [, b]) => a.length - b.length)) {
        const part = waiting.subarray(0, Math.ceil(leftBytes / leftSockets));
        leftBytes -= part.length;
        leftSockets -= 1;
        to.write(part);
        if (part.length === waiting.length) queue.delete(to);
        else queue.set(to, waiting.subarray(part.length));
      }
    }
  }
}
