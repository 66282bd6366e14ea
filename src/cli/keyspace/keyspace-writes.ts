// The writes of `mkv set` and `mkv delete` in a keyspace. Versions are etcd's.

import type { Precondition, WriteResult } from '../../client/connect.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import {
  Compare_CompareResult,
  Compare_CompareTarget,
  KV,
  Lease,
  type TxnRequestInit,
  type TxnResponse,
} from '../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceConnection } from './keyspace-connection.ts';

export interface KeyWrite {
  readonly key: Uint8Array;
  readonly onlyIf?: Precondition | undefined;
}

export interface KeyPut extends KeyWrite {
  readonly value: Uint8Array;
  /** The key gets a new lease of its own. */
  readonly ttlSeconds?: number | undefined;
  readonly lease?: bigint | undefined;
  readonly keepTtl?: boolean | undefined;
}

export async function putKey(connection: KeyspaceConnection, put: KeyPut): Promise<WriteResult> {
  const { ttlSeconds: TTL } = put;
  if (TTL === undefined) return await putOnce(connection, put);
  const { ID } = await connection.call(Lease.methods.leaseGrant, { TTL }, Lease);
  // A failed revoke is harmless, because the lease expires anyway.
  const revoke = (): Promise<unknown> =>
    connection.call(Lease.methods.leaseRevoke, { ID }, Lease).catch(() => {});
  const result = await putOnce(connection, { ...put, lease: ID }).catch(async (error: unknown) => {
    if (MatrixError.from(error).outcome !== 'unknown') await revoke();
    throw error;
  });
  if (!result.applied) await revoke();
  return result;
}

async function putOnce(connection: KeyspaceConnection, put: KeyPut): Promise<WriteResult> {
  const { key, value, lease, keepTtl, onlyIf } = put;
  const request = { key, value, lease, ignoreLease: keepTtl, prevKv: true };
  const after = (version = 0): WriteResult => ({
    applied: true,
    existed: version > 0,
    version: version + 1,
  });
  // A transaction is a few bytes larger, so it may not fit the largest value.
  if (onlyIf === undefined)
    return after((await connection.call(KV.methods.put, request)).prevKv?.version);
  const { responses } = await connection.call(KV.methods.txn, {
    ...guardOf(put),
    success: [{ request: { case: 'requestPut', value: request } }],
  });
  const response = responses[0]?.response;
  return response?.case === 'responsePut'
    ? after(response.value.prevKv?.version)
    : rejected(responses);
}

export async function deleteKey(
  connection: KeyspaceConnection,
  write: KeyWrite,
): Promise<WriteResult> {
  const { responses } = await connection.call(KV.methods.txn, {
    ...guardOf(write),
    success: [{ request: { case: 'requestDeleteRange', value: { key: write.key } } }],
  });
  const response = responses[0]?.response;
  if (response?.case !== 'responseDeleteRange') return rejected(responses);
  return { applied: true, existed: response.value.deleted > 0, version: 0 };
}

/** The part of a transaction that checks the condition, and reads the key if that fails. */
function guardOf({ key, onlyIf }: KeyWrite): TxnRequestInit {
  if (onlyIf === undefined) return {};
  const { EQUAL, GREATER } = Compare_CompareResult;
  return {
    compare: [
      {
        key,
        target: Compare_CompareTarget.VERSION,
        result: onlyIf.type === 'present' ? GREATER : EQUAL,
        targetUnion: { case: 'version', value: onlyIf.type === 'version' ? onlyIf.version : 0 },
      },
    ],
    failure: [{ request: { case: 'requestRange', value: { key, keysOnly: true } } }],
  };
}

function rejected([first]: TxnResponse['responses']): WriteResult {
  const found = first?.response.case === 'responseRange' ? first.response.value.kvs[0] : undefined;
  return { applied: false, existed: found !== undefined, version: found?.version ?? 0 };
}
