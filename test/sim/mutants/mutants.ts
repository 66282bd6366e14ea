// The list of all mutants, and selection from it.

import { AUTH } from './auth.ts';
import { BACKUPS } from './backups.ts';
import { CLIENTS } from './clients.ts';
import { CONSENSUS } from './consensus.ts';
import { DISKS } from './disks.ts';
import { KEYSPACES } from './keyspaces.ts';
import { LIFETIMES } from './lifetimes.ts';
import { MEMBERS } from './members.ts';
import { MERGES } from './merges.ts';
import type { Mutant } from './mutant.ts';
import { PLACEMENT } from './placement.ts';
import { SHARDS } from './shards.ts';
import { STORES } from './stores.ts';
import { TRANSACTIONS } from './transactions.ts';
import { UPDATES } from './updates.ts';
import { WATCHES } from './watches.ts';

export const MUTANTS: readonly Mutant[] = [
  ...CONSENSUS,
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
  ...UPDATES,
];

export function mutantNamed(name: string | undefined): Mutant | undefined {
  return MUTANTS.find((mutant) => mutant.name === name);
}

/** Selects every Nth mutant for a text such as `2/4`, so that parts take about equally long. */
export function mutantsInPart(text: string): readonly Mutant[] {
  const [, part = 0, parts = 0] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? [];
  if (part < 1 || part > parts) {
    throw new Error(`A part must be K/N with K from 1 to N, such as 2/4, but is ${text}`);
  }
  return MUTANTS.filter((_, at) => at % parts === part - 1);
}
