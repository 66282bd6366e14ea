// Prophet's RPCs. `Calls` defines the request and response types, and `WIRE` their wire encoding.
// Both the client and the server derive from these two tables, so a new RPC needs one entry in each
// and a `Prophet` method of the same name.

import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { PeerRequest, PeerResponse } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { PeerQuestion, PeerResponseBody } from '../../../lib/wire/protobuf/peer-messages.ts';
import { checkedId, toShard } from '../../../lib/wire/protobuf/shard-codec.ts';
import type * as protocol from '../protocol.ts';
import * as policyCodec from './policy-codec.ts';
import * as codec from './prophet-codec.ts';

interface Calls {
  registerStore: Call<protocol.RegisterStoreRequest, protocol.RegisterStoreResponse>;
  storeHeartbeat: Call<protocol.StoreHeartbeatRequest, protocol.StoreHeartbeatResponse>;
  allocateIds: Call<protocol.AllocateIdsRequest, protocol.AllocateIdsResponse>;
  routes: Call<protocol.RoutesRequest, protocol.RoutesResponse>;
  stores: Call<protocol.Empty, protocol.StoresResponse>;
  cluster: Call<protocol.Empty, protocol.ClusterResponse>;
  safety: Call<protocol.SafetyRequest, protocol.SafetyResponse>;
  drain: Call<protocol.DrainRequest, protocol.Empty>;
  probeMember: Call<protocol.ProbeMemberRequest, protocol.ProbeMemberResponse>;
  changeMember: Call<protocol.ChangeMemberRequest, protocol.Empty>;
  readPolicy: Call<protocol.ReadPolicyRequest, protocol.ReadPolicyResponse>;
  preparePolicyChange: Call<protocol.Empty, protocol.PreparePolicyChangeResponse>;
  changePolicy: Call<protocol.ChangePolicyRequest, protocol.ChangePolicyResponse>;
  listKeyspaces: Call<protocol.Empty, protocol.ListKeyspacesResponse>;
  placeKeyspace: Call<protocol.PlaceKeyspaceRequest, protocol.PlaceKeyspaceResponse>;
  lastRevision: Call<protocol.LastRevisionRequest, protocol.LastRevisionResponse>;
  giveUpKeyspace: Call<protocol.GiveUpKeyspaceRequest, protocol.Empty>;
  reportKeyspaces: Call<protocol.ReportKeyspacesRequest, protocol.ReportKeyspacesResponse>;
}

interface Call<Request, Response> {
  readonly request: Request;
  readonly response: Response;
}

type CallName = keyof Calls;

/**
 * The interface through which the node calls Prophet. It is implemented by the local member while
 * that member leads, and by the client that finds the leader. Every call is safe to retry and has
 * an absolute deadline.
 *
 * Errors: NOT_LEADER with a hint, UNAVAILABLE, TIMEOUT; STORE_MISMATCH with retry advice `no`, or
 * STORE_REMOVED, for a store that must stop; PRECONDITION_FAILED with the reason.
 */
export type ProphetService = {
  readonly [Name in CallName]: (
    request: Calls[Name]['request'],
    deadline: number,
  ) => Promise<Calls[Name]['response']>;
};

interface WireForm<Name extends CallName> {
  readonly toRequest: (request: Calls[Name]['request']) => Messages<PeerQuestion>[Name];
  readonly fromRequest: (message: Requests[Name]) => Calls[Name]['request'];
  readonly toResponse: (response: Calls[Name]['response']) => Messages<PeerResponseBody>[Name];
  readonly fromResponse: (message: Responses[Name]) => Calls[Name]['response'];
  /** The term of the responding leader, for responses that carry one. */
  readonly termOf?: (response: Calls[Name]['response']) => number;
}

/** Maps each case of a protobuf oneof to its message type. */
type Messages<Choice extends { readonly case: string | undefined; readonly value?: unknown }> = {
  [Part in Choice as Part['case'] & string]: Part['value'];
};

type Requests = Messages<PeerRequest['request']>;
type Responses = Messages<PeerResponse['response']>;

const same = <Message>(message: Message): Message => message;
const SAME = { toRequest: same, fromRequest: same, toResponse: same, fromResponse: same };

const WIRE: { readonly [Name in CallName]: WireForm<Name> } = {
  registerStore: {
    toRequest: same,
    fromRequest: codec.fromRegistration,
    toResponse: codec.toRegistered,
    fromResponse: codec.fromRegistered,
  },
  storeHeartbeat: {
    toRequest: codec.toHeartbeat,
    fromRequest: codec.fromHeartbeat,
    toResponse: codec.encodeHeartbeatResponse,
    fromResponse: codec.decodeHeartbeatResponse,
    termOf: ({ prophetTerm }) => prophetTerm,
  },
  allocateIds: { ...SAME, fromResponse: ({ first }) => ({ first: checkedId(first, 'first') }) },
  routes: {
    ...SAME,
    toResponse: ({ routes }) => ({ routes: routes.map(codec.toRoute) }),
    fromResponse: ({ routes }) => ({ routes: routes.map(codec.fromRoute) }),
  },
  stores: {
    ...SAME,
    toResponse: (response) => ({ ...response, stores: response.stores.map(codec.toStatus) }),
    fromResponse: ({ stores, instanceId }) => ({
      stores: stores.map(codec.fromStatus),
      ...(instanceId !== '' && { instanceId }),
    }),
  },
  cluster: {
    ...SAME,
    toResponse: codec.toCluster,
    fromResponse: codec.fromCluster,
    termOf: ({ prophetTerm }) => prophetTerm,
  },
  safety: { ...SAME, toResponse: codec.toSafety, fromResponse: codec.fromSafety },
  drain: SAME,
  probeMember: { ...SAME, fromRequest: codec.fromMemberProbe },
  changeMember: { ...SAME, fromRequest: codec.fromMemberChange },
  readPolicy: {
    ...SAME,
    toResponse: policyCodec.toPolicyResponse,
    fromResponse: policyCodec.fromPolicyResponse,
  },
  preparePolicyChange: SAME,
  changePolicy: {
    ...SAME,
    toRequest: policyCodec.toChangeRequest,
    fromRequest: policyCodec.fromChangeRequest,
  },
  listKeyspaces: SAME,
  placeKeyspace: {
    ...SAME,
    toResponse: ({ shard }) => ({ shard: toShard(shard) }),
    fromResponse: ({ shard }) => ({ shard: codec.readShard(shard) }),
  },
  lastRevision: SAME,
  giveUpKeyspace: SAME,
  reportKeyspaces: SAME,
};

/** One request, independent of the member that it is sent to. */
export interface ProphetCall<Response> {
  readonly body: PeerQuestion;
  /** Decodes the response. Throws if it is malformed or belongs to another RPC. */
  read(response: PeerResponse['response']): Response;
  /** Calls the member on this node. */
  callLocally(prophet: ProphetService, deadline: number): Promise<Response>;
  termOf(response: Response): number | undefined;
}

/** Builds a service that sends every call through the given function. */
export function serviceThrough(
  send: <Response>(call: ProphetCall<Response>, deadline: number) => Promise<Response>,
): ProphetService {
  // The type of `WIRE` guarantees exactly one entry per call.
  const names = Object.keys(WIRE) as CallName[];
  const methods = names.map((name) => [
    name,
    (request: Calls[typeof name]['request'], deadline: number) =>
      send(createCall(name, request), deadline),
  ]);
  return Object.fromEntries(methods) as ProphetService;
}

function createCall<Name extends CallName>(
  name: Name,
  request: Calls[Name]['request'],
): ProphetCall<Calls[Name]['response']> {
  const { toRequest, fromResponse, termOf } = WIRE[name];
  return {
    // This cast and those below are safe because a value always belongs to the call in `case`.
    body: { case: name, value: toRequest(request) } as PeerQuestion,
    read: ({ case: responseCase, value }) => {
      if (responseCase === name) return fromResponse(value as Responses[Name]);
      throw new MatrixError('INTERNAL', `Unexpected response from Prophet: ${responseCase}`, {
        retry: 'elsewhere',
      });
    },
    callLocally: (prophet, deadline) => prophet[name](request, deadline),
    termOf: (response) => termOf?.(response),
  };
}

/** Runs a call on the local Prophet member. Rejects with NOT_LEADER if it is not the leader. */
export async function handleProphetCall(
  { case: name, value }: PeerRequest['request'],
  context: { readonly prophet: ProphetService | undefined; readonly deadline: number },
): Promise<PeerResponseBody> {
  const { prophet, deadline } = context;
  if (prophet === undefined) {
    throw new MatrixError('NOT_LEADER', 'This node is not a Prophet member');
  }
  if (!isCall(name)) throw new MatrixError('UNSUPPORTED', `Unknown Prophet RPC: ${name}`);
  return dispatch(name, { message: value as Requests[CallName], prophet, deadline });
}

async function dispatch<Name extends CallName>(
  name: Name,
  incoming: {
    readonly message: Requests[Name];
    readonly prophet: ProphetService;
    readonly deadline: number;
  },
): Promise<PeerResponseBody> {
  const { fromRequest, toResponse } = WIRE[name];
  const response = await incoming.prophet[name](fromRequest(incoming.message), incoming.deadline);
  return { case: name, value: toResponse(response) } as PeerResponseBody;
}

function isCall(name: string | undefined): name is CallName {
  return name !== undefined && Object.hasOwn(WIRE, name);
}
