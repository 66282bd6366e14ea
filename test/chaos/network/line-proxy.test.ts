import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, describe, test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { isObject } from '../../../src/lib/kernel/json-reader.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { HandClock } from '../../deploy/operator/hand-clock.ts';
import { pause, until } from '../../harness/until.ts';
import { LineProxy } from './line-proxy.ts';
import { Gate } from './link-shaper.ts';

const HOST = '127.0.0.1';
const WITHIN_MS = 60_000;

/** One end of a connection: what it heard, and how it ended. */
class Peer {
  readonly socket: Socket;
  heard = '';
  ending = '';

  constructor(socket: Socket) {
    this.socket = socket;
    socket.on('data', (bytes: Buffer) => {
      this.heard += bytes.toString('latin1');
    });
    socket.on('end', () => {
      this.ending ||= 'ended';
    });
    socket.on('error', () => {
      this.ending = 'reset';
    });
  }

  async hears(text: string): Promise<void> {
    await until({ what: text, withinMs: WITHIN_MS, pollMs: 2 }, () =>
      this.heard === text ? '' : `heard ${JSON.stringify(this.heard)}`,
    );
  }
}

describe('a link through a proxy', () => {
  const closers: (() => unknown)[] = [];
  afterEach(async () => {
    for (const close of closers.splice(0)) await close();
  });

  interface World {
    readonly clock: HandClock;
    readonly there: Gate;
    readonly back: Gate;
    readonly arrived: readonly Peer[];
    readonly dial: () => Peer;
    readonly server: Server;
  }

  async function build(): Promise<World> {
    const arrived: Peer[] = [];
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      arrived.push(new Peer(socket));
      closers.push(() => socket.destroy());
    });
    server.listen({ host: HOST, port: 0 });
    await once(server, 'listening');
    const address: unknown = server.address();
    const targetPort = isObject(address) ? Number(address['port']) : 0;
    const clock = new HandClock();
    const there = new Gate(new SeededRandom(1), clock);
    const back = new Gate(new SeededRandom(2), clock);
    const proxy = await LineProxy.open({ host: HOST, targetPort, there, back });
    closers.push(
      () => proxy.close(),
      () => server.close(),
    );
    const dial = (): Peer => {
      const socket = connect({ host: HOST, port: proxy.port, allowHalfOpen: true });
      closers.push(() => socket.destroy());
      return new Peer(socket);
    };
    return { clock, there, back, arrived, dial, server };
  }

  /** A connection that has carried a word each way. */
  async function connected(world: World): Promise<{ readonly near: Peer; readonly far: Peer }> {
    const near = world.dial();
    near.socket.write('a');
    await until({ what: 'it arrives', withinMs: WITHIN_MS, pollMs: 2 }, () =>
      world.arrived.length > 0 ? '' : 'nobody',
    );
    const far = must(world.arrived[0], 'It arrived');
    await far.hears('a');
    far.socket.write('b');
    await near.hears('b');
    return { near, far };
  }

  test('is cut in one direction only, and delivers the buffered data in order when it heals', async () => {
    const world = await build();
    const { near, far } = await connected(world);
    world.there.set(false);
    near.socket.write('1');
    for (const word of ['c', 'd', 'e']) {
      far.socket.write(word);
      await until({ what: word, withinMs: WITHIN_MS, pollMs: 2 }, () =>
        near.heard.endsWith(word) ? '' : near.heard,
      );
    }
    assert.equal(far.heard, 'a');
    near.socket.write('2');
    world.there.set(true);
    await far.hears('a12');
  });

  test('does not forward a connection reset while it is cut', async () => {
    const world = await build();
    const { near, far } = await connected(world);
    world.there.set(false);
    near.socket.resetAndDestroy();
    far.socket.write('still there?');
    // The other direction is open, and shows that time has passed.
    const other = world.dial();
    await once(other.socket, 'connect');
    assert.equal(far.ending, '');
    world.there.set(true);
    await until({ what: 'the end', withinMs: WITHIN_MS }, () => (far.ending === '' ? 'none' : ''));
  });

  test('closes a connection that was ended and then reset while it was cut', async () => {
    const world = await build();
    const { near, far } = await connected(world);
    world.there.set(false);
    await new Promise<void>((resolve) => near.socket.end(resolve));
    near.socket.destroy();
    // The proxy notices the reset only when it writes.
    const write = () => new Promise((resolve) => far.socket.write('x', resolve));
    for (let count = 0; count < 10; count += 1) await write().then(() => pause(2));
    world.there.set(true);
    await until({ what: 'the reset', withinMs: WITHIN_MS }, async () => {
      await write();
      return far.ending === 'reset' ? '' : far.ending || 'no end';
    });
  });

  test('serves no new connection until both directions are open', async () => {
    const world = await build();
    for (const gate of [world.there, world.back]) {
      const before = world.arrived.length;
      gate.set(false);
      const near = world.dial();
      near.socket.write('x');
      await once(near.socket, 'connect');
      assert.equal(world.arrived.length, before);
      gate.set(true);
      await until({ what: 'it arrives', withinMs: WITHIN_MS }, () =>
        world.arrived[before]?.heard === 'x' ? '' : 'not yet',
      );
    }
  });

  test('forwards a refused connection', async () => {
    const world = await build();
    world.server.close();
    const near = world.dial();
    await until({ what: 'the reset', withinMs: WITHIN_MS }, () =>
      near.ending === 'reset' ? '' : 'no',
    );
  });

  test('forwards a half-close while the other direction continues', async () => {
    const world = await build();
    const { near, far } = await connected(world);
    near.socket.end('z');
    await far.hears('az');
    await until({ what: 'the end', withinMs: WITHIN_MS }, () =>
      far.ending === 'ended' ? '' : 'no',
    );
    far.socket.end('y');
    await near.hears('by');
  });

  test('delays data, keeps its order, and applies backpressure to a blocked sender', async () => {
    const world = await build();
    const { near, far } = await connected(world);
    world.there.spoil({ delayMs: 60, lossPercent: 30 });
    let sent = 'a';
    for (let number = 0; number < 20; number += 1) {
      near.socket.write(String(number % 10));
      sent += number % 10;
    }
    await until({ what: 'delayed bytes', withinMs: WITHIN_MS, pollMs: 2 }, () =>
      world.clock.alarms > 0 ? '' : 'a timer',
    );
    assert.ok(world.clock.nextAlarmMs >= 60);
    assert.equal(far.heard, 'a');
    await until({ what: sent, withinMs: WITHIN_MS, pollMs: 2 }, () => {
      world.clock.advance(60);
      return far.heard === sent ? '' : far.heard;
    });
    world.there.spoil(undefined);
    world.there.set(false);
    // Much more than all buffers hold.
    near.socket.write(Buffer.alloc(64 << 20));
    // Without backpressure, the proxy would read it all during these deliveries.
    for (let count = 1; count <= 100; count += 1) {
      far.socket.write('b');
      await near.hears('b'.repeat(count + 1));
    }
    assert.ok(near.socket.writableLength > 32 << 20, 'Most of it has not left');
    near.socket.destroy();
  });
});
