// The list of all mutants.

import { AUTH } from './auth.ts';
import { BACKUPS } from './backups.ts';
import { CATALOG } from './catalog.ts';
import { CLIENTS } from './clients.ts';
import { CONSENSUS } from './consensus.ts';
import { DISKS } from './disks.ts';
import { FOLLOWER_READS } from './follower-reads.ts';
import { GREEDY_READERS } from './greedy-readers.ts';
import { KEYSPACES } from './keyspaces.ts';
import { LIFETIMES } from './lifetimes.ts';
import { MEMBERS } from './members.ts';
import { MERGES } from './merges.ts';
import type { Mutant } from './mutant.ts';
import { PLACEMENT } from './placement.ts';
import { READS } from './reads.ts';
import { SHARDS } from './shards.ts';
import { STORE_ROUNDS } from './store-rounds.ts';
import { STORES } from './stores.ts';
import { TRANSACTIONS } from './transactions.ts';
import { UPDATES } from './updates.ts';
import { WATCHES } from './watches.ts';

export const MUTANTS: readonly Mutant[] = [
  ...CONSENSUS,
  ...STORE_ROUNDS,
  ...FOLLOWER_READS,
  ...SHARDS,
  ...STORES,
  ...DISKS,
  ...PLACEMENT,
  ...CLIENTS,
  ...MEMBERS,
  ...AUTH,
  ...BACKUPS,
  ...TRANSACTIONS,
  ...LIFETIMES,
  ...WATCHES,
  ...MERGES,
  ...KEYSPACES,
  ...CATALOG,
  ...UPDATES,
  ...READS,
  ...GREEDY_READERS,
];

export function mutantNamed(name: string | undefined): Mutant | undefined {
  return MUTANTS.find((mutant) => mutant.name === name);
}
