// Planted bugs in giving up and reclaiming keyspaces (ADR 0072).

import type { Mutant } from './mutant.ts';

const LINK = 'node/features/etcd/catalog/catalog-link.ts';
const LEASES = 'node/features/etcd/catalog/serving-leases.ts';
const LEADER = 'node/prophet/catalog/catalog-leader.ts';
const SERVES = { scenario: 'lost-keyspace', check: /serves a keyspace that was given up/ } as const;

export const CATALOG: readonly Mutant[] = [
  {
    name: 'serves-unconfirmed',
    text: 'A replica that has regained its leader serves without asking Prophet',
    edits: [
      {
        file: LINK,
        replace: 'return this.#leases.leftMs(replica) > 0;',
        by: 'return true;',
      },
    ],
    ...SERVES,
    runsMax: 10,
  },
  {
    name: 'expired-lease-renewed',
    text: 'A replica renews its serving lease after it has expired',
    edits: [
      {
        file: LEASES,
        replace: 'replica.leader !== NO_ID && this.leftMs(replica) > 0',
        by: 'replica.leader !== NO_ID',
      },
    ],
    ...SERVES,
    runsMax: 10,
  },
  {
    name: 'peer-grants-full-lease',
    text: 'A replica takes a whole lease from a peer, instead of what is left of it',
    edits: [{ file: LEASES, replace: 'sentAt, response.value.leftMs)', by: 'sentAt)' }],
    ...SERVES,
    runsMax: 16,
  },
  {
    name: 'given-up-while-led',
    text: 'Prophet gives up a keyspace that has a leader',
    edits: [{ file: LEADER, replace: 'leaderlessMs < GIVE_UP_AFTER_MS', by: 'false' }],
    scenario: 'lost-keyspace',
    check: /A keyspace that serves was given up/,
    runsMax: 3,
  },
  {
    name: 'last-revision-forgotten',
    text: 'A name starts at the first revision again after its shard was dropped',
    edits: [
      {
        file: 'node/features/etcd/leader/keyspace-leader.ts',
        replace: 'Math.max(state.revision, last.revision)',
        by: 'state.revision',
      },
    ],
    scenario: 'lost-keyspace',
    check: /The name goes back/,
    runsMax: 3,
  },
];
