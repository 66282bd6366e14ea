// Prophet's members as `GET /v1/cluster` lists them.

import type { Cluster, Member } from '../../lib/api/admin/cluster.ts';

export interface ListedMember extends Member {
  readonly state: NonNullable<Member['state']>;
  readonly isLeader: boolean;
}

export function membersOf({ prophet }: Cluster): readonly ListedMember[] {
  return prophet.members.map(({ name, address, id, state = 'voter', isUp, isCaughtUp }) => {
    const isLeader = name === prophet.leader && state !== 'pending';
    return { name, address, id, state, isLeader, isUp, isCaughtUp };
  });
}
