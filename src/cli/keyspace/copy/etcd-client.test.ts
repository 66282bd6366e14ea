import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { type EtcdChannel, EtcdClient } from './etcd-client.ts';

const LEADER_CHANGED = 'etcdserver: leader changed';

/** A client of an etcd at which the first call of each method fails with this text. */
function failingOnce(text: string): { etcd: EtcdClient; calls: string[] } {
  const calls: string[] = [];
  const channel: EtcdChannel = {
    call: async ({ name, response }) => {
      const isFirst = !calls.includes(name);
      calls.push(name);
      if (isFirst) throw new MatrixError('UNAVAILABLE', text);
      return response.decode(EMPTY);
    },
    stream: () => assert.fail('No stream is expected'),
    close() {},
  };
  const user = { name: 'root', password: 'secret' };
  const target = { address: 'etcd:2379', secureContext: undefined, user };
  return { etcd: new EtcdClient(target, 60_000, channel), calls };
}

test("a login and a read outlast etcd's election, and a write is not repeated", async () => {
  const { etcd, calls } = failingOnce(LEADER_CHANGED);
  await etcd.revision();
  await assert.rejects(etcd.transact({}), /leader changed/);
  assert.deepEqual(calls, ['Authenticate', 'Authenticate', 'Range', 'Range', 'Txn']);
});

test('an address that does not respond fails at once', async () => {
  const { etcd, calls } = failingOnce('No connection established');
  await assert.rejects(etcd.revision(), { code: 'UNAVAILABLE' });
  assert.equal(calls.length, 1);
});
