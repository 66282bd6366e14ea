// Fuzzes the validation boundary between protobuf and the internal types, using recorded peer
// messages with hostile values in some fields. Each message is decoded, re-encoded and decoded
// again.

import { SAMPLE_POLICY } from '../../../src/lib/auth/testing/sample-policy.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { OperateRequest } from '../../../src/lib/wire/gen/matrixkv/v1/operations_pb.ts';
import {
  ChangeMemberRequest,
  ChangePolicyRequest,
  Membership,
  type PeerRequest,
  type PeerResponse,
  ReadPolicyResponse,
  type ShardRequest,
  type ShardRequestInit,
  type ShardResponse,
  type ShardResponseInit,
} from '../../../src/lib/wire/gen/matrixkv/v1/peer_pb.ts';
import {
  ExchangeRequest,
  ExchangeResponse,
} from '../../../src/lib/wire/gen/matrixkv/v1/transport_pb.ts';
import {
  decodeError,
  encodeError,
  fromErrorMessage,
  toErrorMessage,
} from '../../../src/lib/wire/protobuf/error-codec.ts';
import * as kv from '../../../src/lib/wire/protobuf/kv-codec.ts';
import { fromMembership } from '../../../src/lib/wire/protobuf/membership-codec.ts';
import type { MessageCodec } from '../../../src/lib/wire/protobuf/message-codec.ts';
import { decodeOperationSlice } from '../../../src/lib/wire/protobuf/operation-slices.ts';
import type {
  PeerQuestion,
  PeerResponseBody,
} from '../../../src/lib/wire/protobuf/peer-messages.ts';
import * as grpcStatus from '../../../src/lib/wire/protobuf/status.ts';
import {
  fromWireEnvelope,
  toWireEnvelope,
} from '../../../src/node/core/transport/envelope-codec.ts';
import {
  HeartbeatColumns,
  readHeartbeats,
} from '../../../src/node/core/transport/heartbeat-columns.ts';
import * as policy from '../../../src/node/prophet/client/policy-codec.ts';
import * as prophet from '../../../src/node/prophet/client/prophet-codec.ts';
import { bytesDecoder, refusesWith } from '../decoder.ts';
import { mutatedFrames } from '../hostile-fields.ts';
import { RECORDED } from '../recorded-frames.ts';
import type { Target } from '../target.ts';
import { MEMBERSHIP, META, POLICY_CHANGES } from './sample-values.ts';

const isInvalid = refusesWith('INVALID_ARGUMENT');
const SENDER = 1;
/** The gRPC status code. */
const INTERNAL = 13;

const ERRORS = [
  new MatrixError('NOT_LEADER', 'Replica 8 does not lead', {
    hint: { leader: { replicaId: 9, storeId: 2, term: 3 }, shards: [META] },
  }),
  new MatrixError('SESSION_EXPIRED', 'Peer \u{1f600}', {
    hint: { sessionFloor: new Uint8Array(16).fill(1) },
    retryAfterMs: 100,
  }),
];

type ShardOperation = NonNullable<ShardRequestInit['operation']>;
type ShardResult = NonNullable<ShardResponseInit['result']>;

export const MESSAGES: readonly Target[] = [
  messages('raft-messages', ExchangeRequest, {
    samples: RECORDED.requests,
    again: ({ envelopes, heartbeats }) => {
      const columns = new HeartbeatColumns();
      const read = heartbeats === undefined ? [] : readHeartbeats(heartbeats, SENDER);
      for (const envelope of read) columns.add(envelope);
      return {
        envelopes: envelopes.map((envelope) => toWireEnvelope(fromWireEnvelope(envelope))),
        ...columns.field(),
      };
    },
  }),
  messages('questions', ExchangeRequest, {
    samples: RECORDED.requests,
    again: ({ calls }) => ({
      calls: calls.map(({ request }) => {
        const question = request === undefined ? undefined : questionAgain(request.request);
        return question === undefined ? {} : { request: { request: question } };
      }),
    }),
  }),
  messages('answers', ExchangeResponse, {
    samples: RECORDED.responses,
    again: ({ answers }) => ({
      answers: answers.map(({ response }) => {
        const answer = response === undefined ? undefined : answerAgain(response.response);
        return answer === undefined ? {} : { response: { response: answer } };
      }),
    }),
  }),
  messages('membership', Membership, {
    samples: [Membership.encode(MEMBERSHIP)],
    again: (membership) => fromMembership(membership) ?? {},
  }),
  messages('member-change', ChangeMemberRequest, {
    samples: [
      ChangeMemberRequest.encode({ action: 'add', name: 'node3', address: 'a:1', isForced: true }),
      ChangeMemberRequest.encode({ action: 'replace', name: 'node1', replicaId: 2 }),
    ],
    again: prophet.fromMemberChange,
  }),
  messages('policy', ReadPolicyResponse, {
    samples: [
      ReadPolicyResponse.encode(policy.toPolicyResponse({ revision: 9, policy: SAMPLE_POLICY })),
    ],
    again: (response) => policy.toPolicyResponse(policy.fromPolicyResponse(response)),
  }),
  messages('policy-change', ChangePolicyRequest, {
    samples: POLICY_CHANGES.map((request) =>
      ChangePolicyRequest.encode(policy.toChangeRequest(request)),
    ),
    again: (request) => policy.toChangeRequest(policy.fromChangeRequest(request)),
  }),
  bytesDecoder('operations', {
    samples: [
      OperateRequest.encode({
        clusterId: 'c-1',
        operations: [
          { id: 1, timeoutMs: 500, request: { case: 'get', value: { key: META.end } } },
          {
            id: 2,
            request: {
              case: 'batch',
              value: kv.toBatchRequest([{ type: 'delete', key: META.end }]),
            },
          },
        ],
      }),
    ],
    decode: decodeOperationSlice,
    isRejection: isInvalid,
  }),
  bytesDecoder('error', {
    samples: ERRORS.map(encodeError),
    decode: (bytes) => {
      const error = decodeError(bytes);
      return error && { code: error.code, text: error.text, hint: error.hint };
    },
    isRejection: () => false,
  }),
  bytesDecoder('status', {
    samples: ERRORS.map(encodeError),
    decode: (trailer) => {
      const error = grpcStatus.fromStatus({ code: INTERNAL, details: 'It failed', trailer });
      // gRPC encodes the details like this in a header.
      return encodeURI(grpcStatus.toStatus(error).details);
    },
    isRejection: () => false,
  }),
];

interface Rewriting<Init, Frame> {
  readonly samples: readonly Uint8Array[];
  /** Converts a frame to the internal type and back. */
  readonly again: (frame: Frame) => Init;
}

function messages<Init, Frame extends Init & object>(
  name: string,
  codec: MessageCodec<Init, Frame>,
  { samples, again }: Rewriting<Init, Frame>,
): Target {
  return bytesDecoder(name, {
    samples,
    input: mutatedFrames(codec, samples),
    decode: (bytes) => codec.decode(codec.encode(again(codec.decode(bytes)))),
    encode: (frame) => codec.encode(frame),
    isRejection: isInvalid,
  });
}

function questionAgain({ case: kind, value }: PeerRequest['request']): PeerQuestion | undefined {
  switch (kind) {
    case 'registerStore':
      return { case: kind, value: prophet.fromRegistration(value) };
    case 'probeMember':
      return { case: kind, value: prophet.fromMemberProbe(value) };
    case 'storeHeartbeat':
      return { case: kind, value: prophet.toHeartbeat(prophet.fromHeartbeat(value)) };
    case 'routes':
      return { case: kind, value };
    case 'shard':
      return { case: kind, value: { operation: operationAgain(value), ...sessionAgain(value) } };
    default:
      return undefined;
  }
}

/** Reads have no session. */
function sessionAgain({ operation, session }: ShardRequest) {
  const isWrite = ['put', 'delete', 'batch'].includes(operation.case ?? '');
  return isWrite ? { session: kv.fromSession(session) } : {};
}

function operationAgain({ operation }: ShardRequest): ShardOperation {
  switch (operation.case) {
    case 'put':
      return { case: 'put', value: kv.toPutRequest(kv.fromPutRequest(operation.value)) };
    case 'delete':
      return { case: 'delete', value: kv.toDeleteRequest(kv.fromWriteRequest(operation.value)) };
    case 'batch':
      return { case: 'batch', value: kv.toBatchRequest(kv.fromBatchRequest(operation.value)) };
    case 'count':
      return { case: 'count', value: operation.value };
    case 'scan':
      return { case: 'scan', value: kv.checkedScan(operation.value) };
    default:
      return { case: undefined };
  }
}

function answerAgain({
  case: kind,
  value,
}: PeerResponse['response']): PeerResponseBody | undefined {
  switch (kind) {
    case 'registerStore':
      return { case: kind, value: prophet.toRegistered(prophet.fromRegistered(value)) };
    case 'storeHeartbeat':
      return {
        case: kind,
        value: prophet.encodeHeartbeatResponse(prophet.decodeHeartbeatResponse(value)),
      };
    case 'routes':
      return {
        case: kind,
        value: { routes: value.routes.map((route) => prophet.toRoute(prophet.fromRoute(route))) },
      };
    case 'stores':
      return {
        case: kind,
        value: { stores: value.stores.map((store) => prophet.toStatus(prophet.fromStatus(store))) },
      };
    case 'cluster':
      return { case: kind, value: prophet.toCluster(prophet.fromCluster(value)) };
    case 'safety':
      return { case: kind, value: prophet.toSafety(prophet.fromSafety(value)) };
    case 'shard':
      return { case: kind, value: { result: resultAgain(value) } };
    case 'error':
      return { case: kind, value: toErrorMessage(fromErrorMessage(value)) };
    default:
      return undefined;
  }
}

function resultAgain({ result }: ShardResponse): ShardResult {
  switch (result.case) {
    case 'get':
      return { case: 'get', value: kv.fromGetResponse(result.value) };
    case 'put':
    case 'delete':
      return { case: result.case, value: result.value };
    case 'batch':
      return { case: 'batch', value: result.value };
    case 'count':
      return { case: 'count', value: kv.fromCountResponse(result.value) };
    case 'scan':
      return { case: 'scan', value: kv.fromScanResponse(result.value) };
    default:
      return { case: undefined };
  }
}
