// Values that several samples share.

import { SAMPLE_CHANGES, SAMPLE_POLICY } from '../../../src/lib/auth/testing/sample-policy.ts';
import { toMapKey, utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { Membership } from '../../../src/lib/kernel/cluster/membership.ts';
import type { ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import type { ApplyBatch } from '../../../src/node/core/shard/model/state-machine.ts';
import type { ChangePolicyRequest, StoreDescriptor } from '../../../src/node/prophet/protocol.ts';

export const EPOCH = { generation: 3, confVersion: 5 } as const;

export const META: ShardMeta = {
  id: 7,
  start: utf8('a'),
  end: utf8('z'),
  epoch: EPOCH,
  replicas: [
    { replicaId: 8, storeId: 1, role: 'voter' },
    { replicaId: 9, storeId: 2, role: 'learner' },
  ],
};

const { roles, users, tokens } = SAMPLE_POLICY;
const MERGE = { type: 'merge', roles, users, tokens } as const;

export const POLICY_CHANGES: readonly ChangePolicyRequest[] = [
  ...SAMPLE_CHANGES,
  MERGE,
  { ...MERGE, cutoffs: [{ id: '*', at: 1 }] },
].map((change, at) => {
  return { change, changeId: new Uint8Array(16).fill(at), baseRevision: at, wallMs: 1000 };
});

export const STORE: StoreDescriptor = {
  id: 0,
  name: 'node0',
  address: '127.0.0.1:9080',
  httpAddress: '127.0.0.1:8080',
  version: '0.1.0',
  labels: { zone: 'a', rack: 'r1' },
  isProphetMember: true,
};

/** An in-memory batch with no engine behind it. */
export class MapBatch implements ApplyBatch {
  readonly #records = new Map<string, Uint8Array>();

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#records.get(toMapKey(key));
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#records.set(toMapKey(key), value);
  }

  delete(key: Uint8Array): void {
    this.#records.delete(toMapKey(key));
  }
}

/** A membership in the middle of a replacement. */
export const MEMBERSHIP: Membership = {
  revision: 3,
  founders: [{ name: 'node0', address: 'a:1' }],
  members: [
    { replicaId: 1, name: 'node0', address: 'a:1', nonce: new Uint8Array(16), isLeaving: true },
    { replicaId: 9, name: 'node0', address: 'a:1', nonce: new Uint8Array(), isLeaving: false },
  ],
};
