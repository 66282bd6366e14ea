import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Precondition } from '../../lib/api/kv/kv-types.ts';
import { AssertionError } from '../../lib/kernel/assert.ts';
import { utf8 } from '../../lib/kernel/bytes.ts';
import { PeerRequest, PeerResponse } from '../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import { fromErrorMessage } from '../../lib/wire/protobuf/error-codec.ts';
import type { PeerQuestion } from '../../lib/wire/protobuf/peer-messages.ts';
import { type Operation, OperationTable, toShardRequest } from '../core/routing/shard-operation.ts';
import { TestCluster } from '../core/routing/testing/test-cluster.ts';
import { DELETE, PUT as PUT_OPERATION } from '../features/kv/keys/key-operations.ts';
import { AddressBook } from '../prophet/client/address-book.ts';
import { createCallHandler } from './peer-handlers.ts';

const SESSION = { clientId: new Uint8Array(16).fill(1), sequence: 2, acknowledgedBelow: 1 };
const PUT = { case: 'put', value: { key: utf8('k'), value: utf8('v') } } as const;

class TestNode {
  readonly cluster = new TestCluster();
  readonly addressBook = new AddressBook([]);
  readonly fatal: unknown[] = [];
  readonly #handle = createCallHandler({
    localStore: () => this.cluster.store(1),
    operations: this.cluster.store(1).serve(new OperationTable()),
    prophet: () => undefined,
    addressBook: this.addressBook,
    onFatal: (error) => {
      this.fatal.push(error);
    },
  });

  constructor() {
    this.cluster.addShard({ id: 1 }, 1);
  }

  async ask(question: PeerQuestion): Promise<PeerResponse> {
    const from = { storeId: 2, address: 'peer:1' };
    const request = PeerRequest.decode(PeerRequest.encode({ request: question }));
    const response = await this.cluster.settle(this.#handle(request, from, { deadline: 1000 }));
    return PeerResponse.decode(PeerResponse.encode(response));
  }

  async codeOf(question: PeerQuestion): Promise<string> {
    const { response } = await this.ask(question);
    return response.case === 'error' ? fromErrorMessage(response.value).code : 'none';
  }
}

describe('peer handlers', () => {
  test('an invalid request is rejected, and never reaches a shard', async () => {
    const node = new TestNode();
    const shard = { shardId: 1, generation: 1 };
    const bad: PeerQuestion[] = [
      { case: 'shard', value: { ...shard, operation: PUT } },
      {
        case: 'shard',
        value: { ...shard, operation: PUT, session: { ...SESSION, clientId: utf8('x') } },
      },
      {
        case: 'shard',
        value: { ...shard, operation: PUT, session: { ...SESSION, acknowledgedBelow: 3 } },
      },
      { case: 'shard', value: { ...shard, operation: { case: 'get', value: {} } } },
      { case: 'shard', value: { ...shard, operation: { case: 'scan', value: { limit: 0 } } } },
      {
        case: 'shard',
        value: {
          ...shard,
          session: SESSION,
          operation: { case: 'put', value: { ...PUT.value, precondition: {} } },
        },
      },
    ];
    for (const question of bad) assert.equal(await node.codeOf(question), 'INVALID_ARGUMENT');
    assert.equal(await node.codeOf({ case: 'shard', value: shard }), 'UNSUPPORTED');
    assert.equal(await node.codeOf({ case: undefined }), 'UNSUPPORTED');
    assert.equal(node.cluster.data.size, 0);
    assert.equal(
      await node.codeOf({ case: 'shard', value: { ...shard, operation: PUT, session: SESSION } }),
      'none',
    );
    assert.equal(node.cluster.data.size, 1);
  });

  test('a node that is not a Prophet member reports that', async () => {
    assert.equal(await new TestNode().codeOf({ case: 'cluster', value: {} }), 'NOT_LEADER');
  });

  test('a replica query returns the local state, and nothing for a replica that is not here', async () => {
    const node = new TestNode();
    const here = await node.ask({ case: 'probeReplica', value: { shardId: 1, replicaId: 12 } });
    assert.ok(here.response.case === 'probeReplica');
    assert.equal(here.response.value.shard?.replicas.length, 3);
    const absent = await node.ask({ case: 'probeReplica', value: { shardId: 9, replicaId: 12 } });
    assert.ok(absent.response.case === 'probeReplica');
    assert.equal(absent.response.value.shard, undefined);
  });

  test('a bug returns INTERNAL with an unknown outcome, and a failed assertion is fatal', async () => {
    const node = new TestNode();
    const question: PeerQuestion = {
      case: 'shard',
      value: { shardId: 1, generation: 1, operation: PUT, session: SESSION },
    };
    node.cluster.store(1).write = () => Promise.reject(new TypeError('A bug'));
    assert.equal(await node.codeOf(question), 'INTERNAL');
    assert.deepEqual(node.fatal, []);
    node.cluster.store(1).write = () => Promise.reject(new AssertionError('Broken'));
    assert.equal(await node.codeOf(question), 'INTERNAL');
    assert.equal(node.fatal.length, 1);
  });

  test('the address of every caller is added to the address book', async () => {
    const node = new TestNode();
    await node.ask({ case: 'cluster', value: {} });
    assert.equal(node.addressBook.addressOf(2), 'peer:1');
  });

  test('every precondition arrives as it was sent', async () => {
    const session = { clientId: SESSION.clientId, sequence: 2, acknowledgedBelow: 1 };
    const preconditions: (Precondition | undefined)[] = [
      undefined,
      { type: 'absent' },
      { type: 'present' },
      { type: 'version', version: 7 },
    ];
    for (const wanted of preconditions) {
      for (const type of ['put', 'delete'] as const) {
        const node = new TestNode();
        const seen: unknown[] = [];
        node.cluster.store(1).write = async ({ command }) => {
          seen.push(command.type, command.precondition, command.session.sequence);
          return { applied: true, existed: false, version: 1 };
        };
        const fields = wanted === undefined ? {} : { precondition: wanted };
        const write = { type, session, key: utf8('k'), value: utf8('v'), ...fields };
        const operation: Operation<object, unknown> = type === 'put' ? PUT_OPERATION : DELETE;
        const value = toShardRequest(operation, write, { shardId: 1, generation: 1 });
        const { response } = await node.ask({ case: 'shard', value });
        assert.deepEqual(seen, [type, wanted, 2]);
        assert.ok(response.case === 'shard');
        assert.equal(response.value.result.case, type);
      }
    }
  });
});
