// Prophet's members as `GET /v1/cluster` lists them, from nodes of this or an older release.

import {
  type JsonObject,
  numberIn,
  objectIn,
  objectsIn,
  stringIn,
} from '../../lib/kernel/json-reader.ts';

export interface ListedMember {
  readonly name: string;
  readonly address: string;
  /** Undefined from older releases. */
  readonly id: number | undefined;
  /** Older releases send none, and have only voters. */
  readonly state: string;
  readonly isLeader: boolean;
  readonly isUp: boolean | undefined;
  readonly isCaughtUp: boolean | undefined;
}

export function membersOf(cluster: JsonObject): readonly ListedMember[] {
  const prophet = objectIn(cluster, 'prophet');
  return objectsIn(prophet, 'members').map((member) => {
    const { id, state, isUp, isCaughtUp } = member;
    const name = stringIn(member, 'name');
    return {
      name,
      address: stringIn(member, 'address'),
      id: id === undefined ? undefined : numberIn(member, 'id'),
      state: state === undefined ? 'voter' : stringIn(member, 'state'),
      isLeader: name === stringIn(prophet, 'leader') && state !== 'pending',
      isUp: typeof isUp === 'boolean' ? isUp : undefined,
      isCaughtUp: typeof isCaughtUp === 'boolean' ? isCaughtUp : undefined,
    };
  });
}
