// Both ends of the peer call that runs one step of a restore on one shard.

import { DecodeError } from '../../../kernel/byte-codec.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import type * as wire from '../../../wire/gen/matrixkv/v1/peer_pb.ts';
import type { ShardAddress, ShardCall } from '../../kv/keys/key-operations.ts';
import type { LocalStore, RestoreCall, RestoreOutcome } from '../../store/local-store.ts';

/** `key` selects the shard. */
export function restoreCall(key: Uint8Array, call: RestoreCall): ShardCall<RestoreOutcome> {
  return {
    key,
    isWrite: call.action !== 'inspect',
    runLocally: (store, address, deadline) => store.restore({ ...address, key, call }, deadline),
    toRequest: (address) => ({
      case: 'shard',
      value: { ...address, operation: { case: 'restore', value: { key, ...call } } },
    }),
    read: (result) => (result.case === 'restore' ? readOutcome(result.value) : undefined),
  };
}

export async function handleRestoreCall(
  request: wire.RestoreRequest,
  target: { readonly store: LocalStore; readonly address: ShardAddress; readonly deadline: number },
): Promise<wire.RestoreResponseInit> {
  const { store, address, deadline } = target;
  try {
    const call = readCall(request);
    const { state, end } = await store.restore({ ...address, key: request.key, call }, deadline);
    return { ...state, end };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new MatrixError('INVALID_ARGUMENT', `Entries are malformed: ${error.message}`);
  }
}

function readCall(request: wire.RestoreRequest): RestoreCall {
  const { action, backupId, versionFloor, entries, keys } = request;
  switch (action) {
    case 'inspect':
      return { action };
    case 'begin':
      return { action, backupId, versionFloor };
    case 'split':
      return { action, backupId, keys };
    case 'load':
      return { action, backupId, entries };
    case 'finish':
      return { action, backupId, end: request.end };
    case 'abort':
      return { action, backupId };
    default:
      throw new MatrixError('UNSUPPORTED', `Unknown restore action ${action.slice(0, 64)}`);
  }
}

function readOutcome({ phase, backupId, end }: wire.RestoreResponse): RestoreOutcome | undefined {
  if (phase === 'unwritten' || phase === 'written') return { state: { phase }, end };
  const isKnown = phase === 'begun' || phase === 'loading' || phase === 'finished';
  return isKnown ? { state: { phase, backupId }, end } : undefined;
}
