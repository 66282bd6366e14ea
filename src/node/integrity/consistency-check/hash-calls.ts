// The client and the handler of the RPC that fetches a replica's hash from another store.

import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import {
  type ReplicaHashRequest,
  type ReplicaHashResponse,
  ReplicaHashResponse_State as State,
} from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { PeerResponseBody } from '../../../lib/wire/protobuf/peer-messages.ts';
import type { ReplicaAtIndex, ReplicaHashes } from '../../core/store/hashes/hash-checks.ts';
import type { HashResult } from '../../core/store/hashes/state-hashes.ts';
import type { PeerAccess } from '../../prophet/client/address-book.ts';

/** Rejects with a MatrixError if the call to the store fails. */
export type HashCaller = (storeId: StoreId, request: ReplicaAtIndex) => Promise<HashResult>;

const CALL_TIMEOUT_MS = 1000;

export function createHashCaller({ clock, transport, addressBook }: PeerAccess): HashCaller {
  return async (storeId, replica) => {
    const address = addressBook.addressOf(storeId);
    if (address === undefined) {
      throw new MatrixError('UNAVAILABLE', `Store ${storeId} has no known address`);
    }
    const { response } = await transport.call(
      address,
      { request: { case: 'replicaHash', value: replica } },
      { toStoreId: storeId, deadline: clock.now() + CALL_TIMEOUT_MS },
    );
    return response.case === 'replicaHash' ? decodeResult(response.value) : { type: 'unknown' };
  };
}

export function handleReplicaHash(
  request: ReplicaHashRequest,
  hashes: ReplicaHashes | undefined,
): PeerResponseBody {
  const result = hashes?.at(request) ?? { type: 'unknown' };
  return { case: 'replicaHash', value: encodeResult(result) };
}

function encodeResult(result: HashResult): { state: State; hash?: Uint8Array } {
  switch (result.type) {
    case 'unknown':
      return { state: State.UNKNOWN };
    case 'pending':
      return { state: State.PENDING };
    case 'done':
      return { state: State.DONE, hash: result.hash };
  }
}

function decodeResult({ state, hash }: ReplicaHashResponse): HashResult {
  if (state === State.DONE) return { type: 'done', hash: hash.slice() };
  return { type: state === State.PENDING ? 'pending' : 'unknown' };
}
