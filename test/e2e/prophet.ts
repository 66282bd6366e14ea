// Prophet's members in the shared cluster, as the database reports them.

import { must } from '../../src/lib/kernel/assert.ts';
import { ask, askPod, NAME, untilTrue } from './database.ts';

const CHANGE_MS = 240_000;

export interface Member {
  readonly name: string;
  readonly id: number;
  readonly state: 'voter' | 'learner' | 'pending' | 'leaving';
  readonly isUp?: boolean;
}

export interface ClusterReport {
  readonly clusterId: string;
  readonly prophet: { readonly leader: string; readonly members: readonly Member[] };
}

export function memberName(ordinal: number): string {
  return `${NAME}-prophet-${ordinal}`;
}

export function readReport(): Promise<ClusterReport> {
  return ask<ClusterReport>('/v1/cluster');
}

/** Queries one pod instead of the Service. */
export function readReportOf(pod: string): Promise<ClusterReport> {
  return askPod<ClusterReport>(pod, '/v1/cluster');
}

export async function readMember(name: string): Promise<Member> {
  const { members } = (await readReport()).prophet;
  return must(
    members.find((member) => member.name === name),
    `${name} is not a member of Prophet`,
  );
}

/** Resolves with the milliseconds until Prophet has exactly these voters, all up. */
export function untilVoters(count: number, { without }: { readonly without?: Member } = {}) {
  const wanted = Array.from({ length: count }, (_, ordinal) => memberName(ordinal));
  return untilTrue(`Prophet has ${count} voters`, {
    withinMs: CHANGE_MS,
    problem: async () => {
      const { members } = (await readReport()).prophet;
      const isServing = ({ name, id, state, isUp }: Member): boolean =>
        wanted.includes(name) && id !== without?.id && state === 'voter' && isUp === true;
      return members.length === count && members.every(isServing) ? '' : JSON.stringify(members);
    },
  });
}
