// The shard operation that runs one step of a restore.

import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type * as wire from '../../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { ShardOperation } from '../../../core/routing/shard-operation.ts';
import type { ShardAddress } from '../../../core/store/shard-access.ts';
import { rethrowAsInvalid } from './restore-checks.ts';
import type {
  RestoreCall,
  RestoreOutcome,
  RestoreRequests,
  ShardRestore,
} from './restore-requests.ts';

type Restore = Omit<ShardRestore, keyof ShardAddress>;

export const RESTORE: ShardOperation<'restore', RestoreRequests, Restore, RestoreOutcome> = {
  name: 'restore',
  keyOf: ({ key }) => key,
  isWrite: ({ call }) => call.action !== 'inspect',
  run: (restores, request, deadline) => restores.execute(request, deadline).catch(rethrowAsInvalid),
  encodeRequest: ({ key, call }) => ({ value: { key, ...call } }),
  decodeRequest: (request) => ({ key: request.key, call: readCall(request) }),
  encodeResult: ({ state, ...shard }) => ({ case: 'restore', value: { ...state, ...shard } }),
  decodeResult: (result) => (result.case === 'restore' ? readOutcome(result.value) : undefined),
};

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

function readOutcome(response: wire.RestoreResponse): RestoreOutcome | undefined {
  const { phase, backupId, ...shard } = response;
  if (phase === 'unwritten' || phase === 'written') return { state: { phase }, ...shard };
  const isKnown = phase === 'begun' || phase === 'loading' || phase === 'finished';
  return isKnown ? { state: { phase, backupId }, ...shard } : undefined;
}
