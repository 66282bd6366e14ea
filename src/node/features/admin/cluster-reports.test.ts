import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatTime, SystemClock } from '../../../lib/kernel/clock.ts';
import { PeerResponse } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import { AddressBook } from '../../prophet/client/address-book.ts';
import { BEFORE_ALL_EVENTS } from '../../prophet/events/event-log.ts';
import { ClusterReports } from './cluster-reports.ts';

test("a member's event with an impossible time is dropped, and the others are kept", async () => {
  const events = [
    { term: 6, sequence: 1, wallMs: Number.MAX_SAFE_INTEGER },
    { term: 6, sequence: 2, wallMs: 1000 },
  ];
  const bytes = PeerResponse.encode({ response: { case: 'events', value: { events } } });
  const reports = new ClusterReports({
    clock: new SystemClock(),
    transport: { call: async () => PeerResponse.decode(bytes) },
    addressBook: new AddressBook([{ name: 'b', address: 'host-b:1' }]),
    nodeName: 'a',
    reports: { events: () => [], stats: () => assert.fail('Not requested in this test') },
  });
  const query = { limit: 10, after: BEFORE_ALL_EVENTS };
  const view = await reports.events(query, { deadline: Number.POSITIVE_INFINITY });
  assert.deepEqual(
    view.events.map(({ wallMs }) => formatTime(wallMs)),
    ['1970-01-01T00:00:01.000Z'],
  );
});
