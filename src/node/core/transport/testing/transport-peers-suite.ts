// Tests over any wire of peers that go down, come back, or have an unexpected identity.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Start } from './transport-harness.ts';
import {
  clusterRequest,
  hasCode,
  heartbeat,
  shardRequest,
  soon,
  until,
} from './transport-harness.ts';

export function unreachableTests(start: Start): void {
  test('calls to an unreachable peer fail as not applied, and the peer is reported', async () => {
    const gone = await start();
    await gone.kill();
    const node = await start();
    await assert.rejects(
      node.transport.call(gone.address, clusterRequest(), soon()),
      hasCode('UNAVAILABLE', 'not-applied'),
    );
    assert.deepEqual(node.unreachable, [gone.address]);
  });

  test('envelopes for an unreachable peer are dropped and counted', async () => {
    const gone = await start();
    await gone.kill();
    const node = await start();
    node.transport.send(gone.address, heartbeat(1));
    node.transport.send(gone.address, heartbeat(2));
    await until('the loss is seen', () => node.unreachable.length > 0);
    assert.equal(node.counted('matrixkv_transport_dropped_total', 'unreachable'), 2);
  });

  test('a malformed address is treated as an unreachable peer, because peers announce their own', async () => {
    const node = await start();
    for (const address of ['one\ntwo:9080', '\0', 'a b', '[', ':', 'x'.repeat(4096)]) {
      node.transport.send(address, heartbeat(1));
      await until('the loss is seen', () => node.unreachable.includes(address));
      const call = node.transport.call(address, clusterRequest(), soon());
      await assert.rejects(call, hasCode('UNAVAILABLE', 'not-applied'));
      const snapshot = node.transport.sendSnapshot(address, {
        toStoreId: 0,
        header: Uint8Array.of(1),
        chunks: noChunks(),
        signal: new AbortController().signal,
      });
      await assert.rejects(snapshot, hasCode('UNAVAILABLE', 'not-applied'));
    }
  });

  test('every failed connection attempt is reported while there is something to send', async () => {
    const gone = await start();
    await gone.kill();
    const node = await start();
    await until('it was reported three times', () => {
      node.transport.send(gone.address, heartbeat(1));
      return node.unreachable.length >= 3;
    });
  });

  test('a peer that dies leaves open calls with an unknown outcome, and is reported', async () => {
    const server = await start({ handlers: { onCall: () => new Promise(() => {}) } });
    const client = await start();
    const open = client.transport.call(server.address, clusterRequest(), soon());
    const settled = assert.rejects(open, hasCode('UNAVAILABLE', 'unknown'));
    await until('the call is sent', () => client.frames.some((frame) => frame.calls === 1));
    await server.kill();
    await settled;
    assert.deepEqual(client.unreachable, [server.address]);
  });
}

async function* noChunks(): AsyncGenerator<Uint8Array> {}

export function reconnectTests(start: Start): void {
  test('a peer that comes back is reconnected', async () => {
    const server = await start({ storeId: 2, incarnation: 1 });
    const client = await start();
    await client.transport.call(server.address, clusterRequest(), soon());
    await server.kill();
    await until('the loss is seen', () => client.unreachable.length > 0);
    const again = await start({ address: server.address, storeId: 2, incarnation: 2 });
    await until('an envelope arrives', () => {
      client.transport.send(again.address, { ...heartbeat(1), toStoreId: 2 });
      return again.received.length > 0;
    });
    await client.transport.call(again.address, clusterRequest(), soon());
  });

  test('an incoming connection from a peer cancels the reconnect backoff', async () => {
    const gone = await start();
    await gone.kill();
    const { address } = gone;
    const node = await start({ limits: { backoffMinMs: 60_000, backoffMaxMs: 60_000 } });
    node.transport.send(address, heartbeat(1));
    await until('the loss is seen', () => node.unreachable.length > 0);
    const back = await start({ address });
    back.transport.send(node.address, heartbeat(2));
    await until('the other direction works', () => {
      node.transport.send(address, heartbeat(3));
      return back.received.length > 0;
    });
  });

  test('an idle connection is closed, and reopened when needed', async () => {
    const a = await start({ limits: { idleMs: 20 } });
    const b = await start();
    a.transport.send(b.address, heartbeat(1));
    await until('it arrives', () => b.received.length === 1);
    // The peer's matching close may also be recorded by the time of the check.
    await until('the connection is ended', () => a.ended.length > 0);
    a.transport.send(b.address, heartbeat(2));
    await until('it arrives', () => b.received.length === 2);
    assert.deepEqual(a.unreachable, []);
  });
}

export function clusterTests(start: Start): void {
  test('a node of another cluster is rejected by both sides, and logged once', async () => {
    const server = await start({ clusterId: 'one' });
    const client = await start({ clusterId: 'two' });
    for (const _ of [1, 2, 3]) {
      await assert.rejects(client.transport.call(server.address, clusterRequest(), soon()));
    }
    await until('the refusal is known', () => client.warnings.length > 0);
    const first = client.transport.call(server.address, clusterRequest(), soon());
    await assert.rejects(first);
    assert.deepEqual(client.warnings, ['Handshake was rejected']);
    assert.deepEqual(server.warnings, ['Handshake was rejected']);
    assert.equal(server.received.length, 0);
  });

  test('a call that another cluster rejects fails with STORE_MISMATCH', async () => {
    const server = await start({ clusterId: 'one' });
    const client = await start({ clusterId: 'two' });
    await assert.rejects(
      client.transport.call(server.address, clusterRequest(), soon()),
      hasCode('STORE_MISMATCH', 'not-applied'),
    );
  });

  for (const caller of ['left behind', 'recovered'] as const) {
    test(`a node that a recovery of its cluster left behind learns it when the ${caller} one calls`, async () => {
      const told: string[] = [];
      const onLeftBehind = (error: MatrixError): number => told.push(error.code);
      const old = await start({ clusterId: 'one', handlers: { onLeftBehind } });
      const recovered = await start({
        clusterId: 'one-recovered-1',
        handlers: { onLeftBehind: () => assert.fail('The recovered cluster goes on') },
      });
      const [from, to] = caller === 'recovered' ? [recovered, old] : [old, recovered];
      await assert.rejects(from.transport.call(to.address, clusterRequest(), soon()));
      await until('the old node knows', () => told.length > 0);
      assert.equal(told[0], 'LEFT_BEHIND');
      assert.equal(old.received.length + recovered.received.length, 0);
    });
  }

  test('a node that learns its store id later announces it on open connections', async () => {
    const a = await start();
    const b = await start();
    a.transport.send(b.address, heartbeat(1));
    await until('it arrives', () => b.received.length === 1);
    assert.equal(b.received[0]?.from.storeId, 0);
    a.transport.identify({ storeId: 5, incarnation: 1, earlier: [] });
    a.transport.send(b.address, heartbeat(2));
    await until('it arrives', () => b.received.length === 2);
    assert.equal(b.received[1]?.from.storeId, 5);
    assert.deepEqual(a.unreachable, []);
  });
}

export function copyTests(start: Start): void {
  test('a process that runs on a copy of a store learns that it was left behind', async () => {
    const told: string[] = [];
    const onLeftBehind = (error: MatrixError): number => told.push(error.code);
    const server = await start({ storeId: 2 });
    server.transport.learn([{ id: 1, address: 'elsewhere', incarnation: 50 }]);
    const next = await start({ storeId: 1, incarnation: 60, earlier: [50, 40] });
    await next.transport.call(server.address, clusterRequest(), soon());
    for (const copy of [
      { incarnation: 45, earlier: [40] },
      { incarnation: 55, earlier: [45, 40] },
    ]) {
      const old = await start({ storeId: 1, ...copy, handlers: { onLeftBehind } });
      await assert.rejects(old.transport.call(server.address, clusterRequest(), soon()));
    }
    await until('both know', () => told.length === 2);
    assert.deepEqual(told, ['LEFT_BEHIND', 'LEFT_BEHIND']);
    assert.deepEqual(next.warnings, []);
  });

  test('a copy that was accepted before its store was known does not lock out the original', async () => {
    const server = await start({ storeId: 2 });
    const copy = await start({ storeId: 1, incarnation: 70, earlier: [40] });
    await copy.transport.call(server.address, clusterRequest(), soon());
    server.transport.learn([{ id: 1, address: 'elsewhere', incarnation: 50 }]);
    const original = await start({ storeId: 1, incarnation: 60, earlier: [50, 40] });
    await original.transport.call(server.address, clusterRequest(), soon());
  });

  test('a copy of a running process that was accepted first does not lock out the original', async () => {
    const server = await start({ storeId: 2 });
    const original = await start({ storeId: 1, incarnation: 50 });
    const copy = await start({ storeId: 1, incarnation: 60, earlier: [50] });
    await copy.transport.call(server.address, clusterRequest(), soon());
    server.transport.learn([{ id: 1, address: original.address, incarnation: 50 }]);
    await original.transport.call(server.address, clusterRequest(), soon());
  });

  test('a process with a new incarnation is not fenced by a rejection of its previous one', async () => {
    const server = await start({ storeId: 2 });
    const onLeftBehind = (): void => assert.fail('The process goes on');
    const node = await start({ storeId: 1, incarnation: 50, handlers: { onLeftBehind } });
    await node.transport.call(server.address, clusterRequest(), soon());
    server.transport.learn([{ id: 1, address: node.address, incarnation: 60 }]);
    node.transport.identify({ storeId: 1, incarnation: 60, earlier: [50] });
    await until('it is heard again', () => {
      node.transport.send(server.address, heartbeat(1));
      return server.received.length > 0;
    });
  });

  test("a process at another address than its store's may send only Prophet traffic", async () => {
    const server = await start({ storeId: 2 });
    const known = { id: 1, incarnation: 4 };
    server.transport.learn([{ ...known, address: 'the original' }]);
    const copy = await start({ storeId: 1, incarnation: 9, earlier: [4] });
    const askShard = (): Promise<unknown> =>
      copy.transport.call(server.address, shardRequest(), soon());
    await assert.rejects(askShard(), hasCode('STORE_MISMATCH', 'not-applied'));
    // Prophet's group and protocol are exempt, because they establish the identities.
    copy.transport.send(server.address, heartbeat(4));
    copy.transport.send(server.address, heartbeat(0));
    await copy.transport.call(server.address, clusterRequest(), soon());
    await until('one is taken', () => server.received.length > 0);
    const heard = server.received.map(({ envelope, from }) => [envelope.shardId, from.storeId]);
    assert.deepEqual(heard, [[0, 0]]);
    assert.equal(server.counted('matrixkv_transport_dropped_total', 'stranger'), 1);
    // The store may have moved, in which case it registers its new address.
    server.transport.learn([{ ...known, address: 'the original', incarnation: 9 }]);
    await askShard();
  });

  for (const name of ['confirmTerms', 'readIndex'] as const)
    test(`a copy of a store, or a process that a newer one has replaced, fails ${name}`, async () => {
      const leader = await start({ storeId: 2 });
      const response = { case: name, value: {} };
      const handlers = { onCall: () => Promise.resolve({ response }) };
      const voter = await start({ storeId: 1, incarnation: 9, earlier: [4], handlers });
      const request = { request: { case: name, value: {} } };
      const ask = (): Promise<unknown> => leader.transport.call(voter.address, request, soon());
      await ask();
      leader.transport.learn([{ id: 1, incarnation: 4, address: 'the original' }]);
      await assert.rejects(ask(), { code: 'STORE_MISMATCH' });
      leader.transport.learn([]);
      await ask();
      const newer = await start({ storeId: 1, incarnation: 12, earlier: [9, 4] });
      await newer.transport.call(leader.address, clusterRequest(), soon());
      await assert.rejects(ask(), { code: 'STORE_MISMATCH' });
    });
}

export function strangerTests(start: Start): void {
  test('clusters with different Prophet members reject each other, and neither is fenced', async () => {
    const onLeftBehind = (): void => assert.fail('Nobody can tell which of the two is the copy');
    const handlers = { onLeftBehind };
    const original = await start({ storeId: 2, prophetMembers: ['a', 'b', 'c'], handlers });
    original.transport.learn([{ id: 1, address: 'the original', incarnation: 50 }]);
    const copy = await start({ storeId: 1, prophetMembers: ['a', 'd', 'e'], handlers });
    for (const [from, to] of [
      [copy, original],
      [original, copy],
    ] as const) {
      const call = from.transport.call(to.address, clusterRequest(), soon());
      await assert.rejects(call, hasCode('STORE_MISMATCH', 'not-applied'));
    }
    // One member at a time may move while nodes run.
    const moved = await start({ storeId: 3, prophetMembers: ['a', 'b', 'f'] });
    await moved.transport.call(original.address, clusterRequest(), soon());
  });
}

export function storeTests(start: Start): void {
  test('another store at an old address is rejected (lesson 12)', async () => {
    const old = await start({ storeId: 2 });
    const client = await start({ storeId: 1 });
    client.transport.send(old.address, { ...heartbeat(1), toStoreId: 2 });
    await until('it arrives', () => old.received.length === 1);
    await old.kill();
    await until('the loss is seen', () => client.unreachable.length > 0);
    const other = await start({ address: old.address, storeId: 3 });
    await until('the address answers', () => {
      client.transport.send(other.address, { ...heartbeat(2), toStoreId: 2 });
      return other.counted('matrixkv_transport_dropped_total', 'wrong-store') > 0;
    });
    await assert.rejects(
      client.transport.call(other.address, clusterRequest(), { ...soon(), toStoreId: 2 }),
      hasCode('STORE_MISMATCH', 'not-applied'),
    );
    assert.equal(other.received.length, 0);
    await client.transport.call(other.address, clusterRequest(), { ...soon(), toStoreId: 3 });
  });

  test('an older process of a store is rejected once a newer one has connected', async () => {
    const server = await start();
    const older = await start({ storeId: 1, incarnation: 4 });
    await older.transport.call(server.address, clusterRequest(), soon());
    const newer = await start({ storeId: 1, incarnation: 5 });
    await newer.transport.call(server.address, clusterRequest(), soon());
    // The older node's open connection is closed, and a new one is rejected.
    await until('it is refused', () => {
      older.transport.send(server.address, heartbeat(9));
      return older.warnings.length > 0;
    });
    assert.equal(server.received.length, 0);
    await newer.transport.call(server.address, clusterRequest(), soon());
  });
}
