import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_POLICY } from '../../../lib/auth/policy.ts';
import { POLICY_LIMITS } from '../../../lib/auth/policy-limits.ts';
import { fullPolicy, SAMPLE_POLICY } from '../../../lib/auth/testing/sample-policy.ts';
import {
  ChangePolicyRequest,
  ReadPolicyResponse,
} from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import { fromChangeRequest, fromPolicyResponse, toPolicyResponse } from './policy-codec.ts';

test('a policy round-trips, and an empty policy differs from none', () => {
  for (const policy of [SAMPLE_POLICY, EMPTY_POLICY, undefined]) {
    const response = { revision: policy?.revision ?? 7, policy };
    const bytes = ReadPolicyResponse.encode(toPolicyResponse(response));
    assert.deepEqual(fromPolicyResponse(ReadPolicyResponse.decode(bytes)), response);
  }
});

test('the size limit of the policy also bounds its message', () => {
  const policy = fullPolicy({ createdAt: 2 ** 41 });
  const { length } = ReadPolicyResponse.encode(toPolicyResponse({ revision: 1, policy }));
  assert.ok(length <= POLICY_LIMITS.bytesMax, `${length} bytes`);
});

test('an unknown permission or change is rejected instead of being ignored', () => {
  const role = { name: 'a', permissions: [{ type: 'deny' }] };
  for (const request of [{}, { change: { case: 'grantPermissions', value: role } } as const]) {
    const message = ChangePolicyRequest.decode(ChangePolicyRequest.encode(request));
    assert.throws(() => fromChangeRequest(message), { code: 'INVALID_ARGUMENT' });
  }
});
