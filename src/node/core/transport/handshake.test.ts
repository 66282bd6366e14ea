// What hellos say about the cluster. The suites of the transport cover stores and their copies.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { utf8 } from '../../../lib/kernel/bytes.ts';
import {
  SUPPORTED_CLUSTER_VERSION as NEW,
  OLDEST_CLUSTER_VERSION as OLD,
} from '../../../lib/kernel/cluster/cluster-version.ts';
import { NEVER_STARTED } from '../../../lib/kernel/cluster/incarnation.ts';
import { type ClusterFacts, NO_FACTS } from '../../../lib/kernel/cluster/membership.ts';
import { Hello } from '../../../lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { Handshake, type Registered } from './handshake.ts';

/** `a b'` are the members a at a:1, and b at another address. */
function listOf(names: string) {
  return names.split(' ').map((name) => ({ name: name.charAt(0), address: `${name}:1` }));
}

function factsOf(names: string, revision = 1): ClusterFacts {
  const members = listOf(names).map((member, at) => {
    return { ...member, replicaId: at + 1, nonce: utf8(member.name), isLeaving: false };
  });
  return { clusterVersion: NEW, membership: { revision, members, founders: listOf('a') } };
}

function nodeOf(list: string, facts = NO_FACTS, supportedVersion = NEW) {
  const heard: ClusterFacts[] = [];
  const records = new Map<number, Registered>();
  const handshake = new Handshake({
    clusterId: 'c',
    address: `release-${supportedVersion}:1`,
    supportedVersion,
    prophetMembers: listOf(list),
    recordOf: (storeId) => records.get(storeId),
    onLeftBehind: () => assert.fail('No cluster was recovered'),
    onFacts: (news) => heard.push(news),
  });
  handshake.identify({ storeId: 0, ...NEVER_STARTED, facts });
  const hello = () => Hello.decode(Hello.encode(handshake.hello(0)));
  return { handshake, heard, hello, records };
}

describe('two nodes with different lists of members', () => {
  const cases = [
    ['a', 'a b c', undefined, false, 'before the membership has changed'],
    ['a', 'a b c', 'a b c', true, 'after it has grown'],
    ['a b c', 'a', 'a', true, 'after it has shrunk'],
    ['a', 'd e f', 'd e f', true, 'after every founder was replaced'],
    ['d e f', 'a', 'd e f', true, 'if one has missed the replacement of every founder'],
    ['a', "a'", 'a b c', false, 'if one belongs to a copy'],
    ['a', "a' b' c'", 'a b c', false, 'if one belongs to a copy of the grown cluster'],
    ['a', "d' e' f'", 'd e f', false, 'if one belongs to a copy without the founders'],
    ['a b c', 'x y z', 'a b c', false, 'if one belongs to another cluster with the same id'],
  ] as const;
  for (const [ours, theirs, members, isAccepted, when] of cases) {
    test(`${isAccepted ? 'accept' : 'reject'} each other ${when}`, () => {
      const one = nodeOf(ours, members === undefined ? NO_FACTS : factsOf(members));
      const other = nodeOf(theirs);
      for (const [from, to] of [
        [one, other],
        [other, one],
      ] as const) {
        const verify = () => to.handshake.verify(from.hello());
        if (isAccepted) verify();
        else assert.throws(verify, { code: 'STORE_MISMATCH' });
      }
      assert.equal(other.heard.length, isAccepted ? 1 : 0);
    });
  }
});

test('a copy of the cluster is rejected although it stores the same membership', () => {
  const original = nodeOf('a', factsOf('a b c'));
  const copy = nodeOf("a'", factsOf('a b c'));
  assert.throws(() => original.handshake.verify(copy.hello()), { code: 'STORE_MISMATCH' });
});

test('only a newer membership is passed on', () => {
  const node = nodeOf('a b c', factsOf('a b c', 2));
  for (const revision of [1, 2, 3, 3])
    node.handshake.verify(nodeOf('a b c', factsOf('a b', revision)).hello());
  assert.deepEqual(
    node.heard.map(({ membership }) => membership?.revision),
    [3],
  );
});

test('a release that lacks the cluster version is rejected by both sides, by name', () => {
  const old = nodeOf('a b c', NO_FACTS, OLD);
  const current = nodeOf('a b c', { clusterVersion: NEW, membership: undefined });
  const message = /version 18, but the node at release-17:1 supports only versions up to 17/;
  assert.throws(() => current.handshake.verify(old.hello()), { message });
  assert.throws(() => old.handshake.verify(current.hello()), { code: 'UNSUPPORTED', message });
  assert.deepEqual(old.heard, []);
});

test('a release below the oldest version is rejected, although no version has been raised', () => {
  const { handshake, heard } = nodeOf('a b c');
  // The first releases send no version at all.
  for (const version of [0, OLD - 1]) {
    const hello = {
      ...nodeOf('a b c').hello(),
      supportedVersion: version,
      clusterVersion: version,
    };
    assert.throws(() => handshake.verify(hello), {
      code: 'UNSUPPORTED',
      message: /stop all nodes/,
    });
  }
  assert.deepEqual(heard, []);
});

test('an open stream of an older release ends when the version is raised', () => {
  const { handshake } = nodeOf('a b c');
  const peer = handshake.verify(nodeOf('a b c', NO_FACTS, OLD).hello());
  handshake.checkFence(peer);
  const facts = { clusterVersion: NEW, membership: undefined };
  handshake.identify({ storeId: 0, ...NEVER_STARTED, facts });
  assert.throws(() => handshake.checkFence(peer), { code: 'UNSUPPORTED' });
});

describe('a Prophet member that has accepted a store and its clone', () => {
  const ORIGINAL = { id: 1, address: 'original:1', incarnation: 50 };
  const CLONE = { id: 1, address: 'clone:1', incarnation: 60 };

  function memberOf() {
    const { handshake, hello, records } = nodeOf('a b c');
    const accept = ({ address, incarnation }: Registered, earlierIncarnations: number[]) => {
      const start = { incarnation, newestIncarnation: incarnation, earlierIncarnations };
      return handshake.verify({ ...hello(), fromStoreId: 1, fromAddress: address, ...start });
    };
    const original = accept(ORIGINAL, []);
    accept(CLONE, [ORIGINAL.incarnation]);
    return { handshake, records, original };
  }

  // The list may have to come from the original, if that leads Prophet.
  test('recognizes the original without a list of stores', () => {
    const { handshake, records, original } = memberOf();
    records.set(1, ORIGINAL);
    handshake.checkFence(original);
  });

  test('keeps a replaced original fenced despite a stale list', () => {
    const { handshake, records, original } = memberOf();
    records.set(1, CLONE);
    handshake.learn([ORIGINAL]);
    assert.throws(() => handshake.checkFence(original), { code: 'STORE_MISMATCH' });
  });
});
