// Predicts whether Prophet would reject a membership change. A policy waits instead of sending such
// a request, because its action would keep the other policies from removing the cause.

import type { MemberView } from '../database/database-view.ts';
import { databaseOf, type World } from '../model/world.ts';

export function describeMajorityBlocker(world: World, member: MemberView): string {
  if (member.state !== 'Voter') return '';
  const others = votersOf(world).filter(({ id }) => id !== member.id);
  const up = others.filter(({ isUp }) => isUp === true).length;
  return 2 * up > others.length ? '' : `only ${up} of the other ${others.length} voters are up`;
}

export function votersOf(world: World): readonly MemberView[] {
  return databaseOf(world)?.members.filter(({ state }) => state === 'Voter') ?? [];
}
