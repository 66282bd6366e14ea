import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_POLICY, type Policy, tokenId } from '../../../lib/auth/policy.ts';
import type { PolicyChange } from '../../../lib/auth/policy-service.ts';
import {
  SAMPLE_CHANGES,
  SAMPLE_POLICY,
  sampleToken,
} from '../../../lib/auth/testing/sample-policy.ts';
import { utf8 } from '../../../lib/kernel/bytes.ts';
import { CUTOFF_VERSION } from '../../../lib/kernel/cluster/cluster-version.ts';
import { CorruptRecordError } from '../../core/storage/checksum.ts';
import { CHANGE_ID_BYTES, type ChangePolicyRequest, CONFLICT } from '../protocol.ts';
import { MapDisk } from '../testing/map-disk.ts';
import { decodeResult, encodeCommand } from './commands.ts';
import { TOKEN_RECORD } from './policy-records.ts';
import { ProphetMachine } from './prophet-machine.ts';

class Replica {
  readonly disk = new MapDisk();
  #machine = new ProphetMachine();
  #requests = 0;

  static withSample(): Replica {
    const replica = new Replica();
    for (const change of SAMPLE_CHANGES) replica.apply(replica.request(change));
    return replica;
  }

  get policy(): Policy {
    return this.#machine.state.policy;
  }

  /** A request with a new id, for the current revision. */
  request(change: PolicyChange): ChangePolicyRequest {
    this.#requests += 1;
    const changeId = utf8(String(this.#requests).padStart(CHANGE_ID_BYTES));
    return { change, changeId, baseRevision: this.policy.revision, wallMs: 0 };
  }

  apply(request: ChangePolicyRequest): number {
    const command = encodeCommand({ type: 'change-policy', ...request });
    return decodeResult(this.#machine.apply({ term: 1, index: 1 }, command, this.disk));
  }

  raise(version: number): void {
    const command = encodeCommand({ type: 'raise-version', version });
    this.#machine.apply({ term: 1, index: 1 }, command, this.disk);
  }

  async restart(): Promise<void> {
    this.#machine = new ProphetMachine();
    await this.#machine.load(this.disk);
  }

  installSnapshot(disk: MapDisk): Promise<void> {
    return this.#machine.load(disk);
  }
}

const TOKEN = sampleToken('new');
const CREATE = { type: 'create-token', token: TOKEN } as const;
const DELETE = { type: 'delete-token', id: tokenId(TOKEN) } as const;

test('the records on disk equal the policy in memory after every type of change', async () => {
  const replica = new Replica();
  for (const [at, change] of SAMPLE_CHANGES.entries()) {
    assert.equal(replica.apply(replica.request(change)), at + 1);
    const { policy } = replica;
    await replica.restart();
    assert.deepEqual(replica.policy, policy, change.type);
  }
  assert.deepEqual(replica.policy, SAMPLE_POLICY);
});

test('cutoffs are stored only from the cluster version at which all members know them', async () => {
  const replica = Replica.withSample();
  const apply = (change: PolicyChange) => replica.apply({ ...replica.request(change), wallMs: 9 });
  apply({ type: 'delete-user', name: 'app' });
  assert.equal('cutoffs' in replica.policy, false);
  replica.raise(CUTOFF_VERSION);
  apply({ type: 'delete-user', name: 'system:serviceaccount:a:b' });
  apply({ type: 'merge', ...EMPTY_POLICY, cutoffs: [{ id: '*', at: 5 }] });
  const { policy } = replica;
  assert.deepEqual(
    policy.cutoffs?.map(({ at }) => at),
    [5, 9],
  );
  await replica.restart();
  assert.deepEqual(replica.policy, policy);
});

test('a snapshot replaces the policy instead of merging with it', async () => {
  const replica = Replica.withSample();
  await replica.installSnapshot(new MapDisk());
  assert.deepEqual(replica.policy, EMPTY_POLICY);
});

test('a duplicate returns the first result and has no effect, also after a restart', async () => {
  const replica = Replica.withSample();
  const creation = replica.request(CREATE);
  assert.equal(replica.apply(creation), 16);
  const deletion = replica.request(DELETE);
  assert.equal(replica.apply(deletion), 17);
  await replica.restart();
  assert.equal(replica.apply(creation), 16);
  assert.equal(replica.apply(deletion), 17);
  assert.deepEqual(replica.policy, { ...SAMPLE_POLICY, revision: 17 });
});

test('a delayed grant conflicts with a revocation that overtook it', () => {
  const replica = Replica.withSample();
  const user = { name: 'app', roles: ['shop'] };
  const grant = replica.request({ type: 'grant-roles', user });
  replica.apply(replica.request({ type: 'revoke-roles', user }));
  assert.equal(replica.apply(grant), CONFLICT);
  assert.deepEqual(replica.policy.users[0], { name: 'app', roles: [] });
});

test('a duplicate that is older than the remembered changes has an unknown outcome', () => {
  const replica = Replica.withSample();
  const creation = replica.request(CREATE);
  replica.apply(creation);
  for (let count = 1; count < 256; count += 1) {
    replica.apply(replica.request(count % 2 === 1 ? DELETE : CREATE));
  }
  assert.equal(replica.apply(creation), 16);
  replica.apply(replica.request({ type: 'delete-role', name: 'ops' }));
  assert.throws(() => replica.apply(creation), { code: 'OUTCOME_UNKNOWN' });
  assert.deepEqual(replica.policy.tokens, SAMPLE_POLICY.tokens);
});

test('a rejected change keeps the revision', () => {
  const replica = Replica.withSample();
  assert.throws(() => replica.apply(replica.request(DELETE)), { code: 'NOT_FOUND' });
  const withoutId = { ...replica.request(CREATE), changeId: new Uint8Array() };
  assert.throws(() => replica.apply(withoutId), { code: 'INVALID_ARGUMENT' });
  const future = { ...replica.request(CREATE), baseRevision: 16 };
  assert.throws(() => replica.apply(future), { code: 'OUTCOME_UNKNOWN' });
  assert.deepEqual(replica.policy, SAMPLE_POLICY);
});

test('a token record under the key of another token is corrupt', async () => {
  const replica = Replica.withSample();
  replica.disk.put(TOKEN_RECORD.key(sampleToken('one')), TOKEN_RECORD.encode(TOKEN));
  await assert.rejects(replica.restart(), CorruptRecordError);
});
