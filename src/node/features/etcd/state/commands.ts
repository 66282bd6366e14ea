// The commands of a keyspace in the log, and their results.

import { isEpochId } from '../../../../lib/api/keyspace/change-service.ts';
import { concatBytes } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { CLIENT_ID_BYTES } from '../../../../lib/kernel/write-session.ts';
import {
  KeyspaceCommand,
  type KeyspaceCommandInit,
  type KeyspaceLoad,
  type KeyspaceOutcome,
  type KeyspaceResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { START_MAX, TTL_SECONDS_MAX } from '../etcd-limits.ts';

export type Action = KeyspaceCommand['action'];

/** On whose behalf a command runs. */
export type Issuer = Readonly<Pick<KeyspaceCommand, 'authTag' | 'user'>>;

/** The cluster and its users need no permission of the keyspace. */
export const CLUSTER: Issuer = { authTag: undefined, user: '' };

/** The first byte of a keyspace command. Core and native shard commands start with 1. */
const MARK = Uint8Array.of(2);

/** The failures of a command that the session table rejects. The session does not store them. */
export const SESSION_FAILURES = {
  expired: 'writeSessionExpired',
  full: 'writeSessionFull',
  stale: 'writeSessionStale',
} as const;

/** The command as a routing node sends it. The leader sets the other fields. */
export function toCommand(
  action: Action,
  session: KeyspaceCommand['session'],
  { authTag, user }: Issuer = CLUSTER,
): KeyspaceCommand {
  return {
    session,
    timestamp: undefined,
    action,
    isSliced: false,
    isExempt: false,
    authTag,
    user,
    epoch: '',
    allowsEpochs: false,
  };
}

export function toResult(outcome: KeyspaceOutcome): KeyspaceResponse['result'] {
  const { failure } = outcome;
  return failure === '' ? { case: 'outcome', value: outcome } : { case: 'failure', value: failure };
}

export function encodeKeyspaceCommand(command: KeyspaceCommandInit): Uint8Array {
  return concatBytes(MARK, KeyspaceCommand.encode(command));
}

/** Undefined for any other command, and for malformed input. */
export function decodeKeyspaceCommand(bytes: Uint8Array): KeyspaceCommand | undefined {
  try {
    const command = bytes[0] === MARK[0] ? KeyspaceCommand.decode(bytes.subarray(1)) : undefined;
    return command && isWithinLimits(command) ? command : undefined;
  } catch (error) {
    if (error instanceof MatrixError) return undefined;
    throw error;
  }
}

export function needsTime({ case: type, value }: Action): boolean {
  if (type === 'configure') return value.readOnly === false;
  if (type === 'openWithAuth') return true;
  return type === 'grant' || type === 'renew' || type === 'expire' || type === 'open';
}

/** The revision after the first `operations` of the command, or after all of them. */
export function revisionAfter(
  { revision, changes }: KeyspaceOutcome,
  operations = changes.length,
): number {
  return revision + Math.sign(changes[operations - 1] ?? 0);
}

/** Rejects values that only a faulty peer can send, whose overflow would crash every replica. */
function isWithinLimits({ session, timestamp = 0, epoch, action }: KeyspaceCommand): boolean {
  if (session !== undefined && session.clientId.length !== CLIENT_ID_BYTES) return false;
  if (timestamp > START_MAX) return false;
  if (epoch !== '' && !isEpochId(epoch)) return false;
  if (action.case === 'create' || action.case === 'replace')
    return action.value.revision <= START_MAX;
  if (action.case === 'openWithAuth') return (action.value.auth?.revision ?? 0) <= START_MAX;
  if (action.case === 'skipTo') return action.value <= START_MAX;
  if (action.case === 'grant') return action.value.ttlSeconds <= TTL_SECONDS_MAX;
  if (action.case === 'amend') {
    const { revision, leases, kvs } = action.value;
    const puts = kvs.filter(({ version }) => version > 0);
    const isBelow = puts.every(({ modRevision }) => modRevision <= revision);
    return revision <= START_MAX && isBelow && isLoadable({ leases, kvs: puts });
  }
  return action.case !== 'load' || isLoadable(action.value);
}

function isLoadable({ leases, kvs }: Omit<KeyspaceLoad, 'source'>): boolean {
  return (
    leases.every(({ ttlSeconds }) => ttlSeconds <= TTL_SECONDS_MAX) &&
    kvs.every(({ key, createRevision, modRevision, version }) => {
      const isPositive = Math.min(key.length, createRevision, modRevision, version) > 0;
      return isPositive && version <= START_MAX;
    })
  );
}
