// The shard operations that carry the calls of a keyspace to its leader.

import {
  checkKeyspaceName,
  KEYSPACE_NAME_LENGTH_MAX,
} from '../../../../lib/api/keyspace/keyspace-name.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import type { KeyspaceResponse } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { ShardOperation } from '../../../core/routing/shard-operation.ts';
import type { KeyspaceLeader } from './keyspace-leader.ts';
import type { KeyspaceCall } from './leader-call.ts';

type Name = 'keyspace' | 'keyspaceRead';

export const KEYSPACE = operation('keyspace');
/** Carries reads with large results. Never a write: a call reruns if its result does not fit. */
export const KEYSPACE_READ = operation('keyspaceRead');

function mayBeCostly({ case: type, value }: KeyspaceCall['call']): boolean {
  if (type === 'range') return (value.request?.rangeEnd.length ?? 0) > 0;
  return type === 'evaluate' || (type === 'command' && value.action.case === 'txn');
}

function operation(
  name: Name,
): ShardOperation<Name, KeyspaceLeader, KeyspaceCall, KeyspaceResponse> {
  const isBudgeted = name === 'keyspaceRead';
  return {
    name,
    isBudgeted,
    keyOf: ({ range }) => range.start,
    isWrite: ({ call }) => call.case === 'command' || call.case === 'group',
    countOf: ({ call }) => (call.case === 'group' ? call.value.writes.length : 1),
    isCancellable: ({ call }) => mayBeCostly(call),
    run: (leader, request, deadline) => leader.run(request, deadline),
    encodeRequest: ({ name, call, user }) => ({ value: { name, call, user } }),
    decodeRequest: (request, { budget, leader }) => {
      // A listing appends a zero byte to each name to find the next, so it sends invalid names.
      if (request.call.case !== 'describe') checkKeyspaceName(request.name);
      else if (request.name.length > KEYSPACE_NAME_LENGTH_MAX + 1) throw invalid('Invalid name');
      const range = leader.addresses.of(request.name);
      return { ...request, range, budget: isBudgeted ? budget : undefined };
    },
    encodeResult: (value) => ({ case: 'keyspace', value }),
    decodeResult: (result, { budget }) => {
      if (result.case !== 'keyspace') return undefined;
      budget?.claim(result.value.sizeBytes);
      return result.value;
    },
  };
}
