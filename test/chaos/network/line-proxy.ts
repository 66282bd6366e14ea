// A TCP proxy for the connections from one node to another. Each direction passes through a `Gate`.

import { connect, createServer, type Server, type Socket } from 'node:net';
import { isObject } from '../../../src/lib/kernel/json-reader.ts';
import { type Gate, Passage } from './link-shaper.ts';

export interface LineProxyOptions {
  readonly host: string;
  /** The port of the target node. */
  readonly targetPort: number;
  /** The gates towards the target and back from it. */
  readonly there: Gate;
  readonly back: Gate;
}

export class LineProxy {
  readonly #options: LineProxyOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(options: LineProxyOptions, server: Server) {
    this.#options = options;
    this.#server = server;
    server.on('connection', (socket) => this.#take(socket));
  }

  static async open(options: LineProxyOptions): Promise<LineProxy> {
    // Allow half-open connections, because one side may finish while the other still sends.
    const server = createServer({ allowHalfOpen: true, noDelay: true });
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen({ host: options.host, port: 0 }, resolve);
    });
    return new LineProxy(options, server);
  }

  get port(): number {
    const address = this.#server.address();
    return isObject(address) ? Number(address['port']) : 0;
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  /** A TCP handshake needs both directions, so the connection stalls until both gates are open. */
  #take(client: Socket): void {
    this.#keep(client);
    client.pause();
    client.on('error', () => {}); // `close` follows.
    const { there, back } = this.#options;
    const tryNow = (): void => {
      if (!there.isOpen || !back.isOpen) return;
      for (const forget of forgets) forget();
      if (!client.destroyed) this.#join(client);
    };
    const forgets = [there.onChange(tryNow), back.onChange(tryNow)];
    client.once('close', () => {
      for (const forget of forgets) forget();
    });
    tryNow();
  }

  #join(client: Socket): void {
    const { host, targetPort, there, back } = this.#options;
    const server = connect({ host, port: targetPort, allowHalfOpen: true, noDelay: true });
    this.#keep(server);
    const refuse = (): void => void client.resetAndDestroy();
    server.once('error', refuse);
    server.once('connect', () => {
      server.off('error', refuse);
      new Passage({ from: client, to: server, gate: there });
      new Passage({ from: server, to: client, gate: back });
      client.resume();
    });
  }

  #keep(socket: Socket): void {
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
  }
}
