// Asks a store about its replica of a shard.

import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../lib/kernel/ids.ts';
import type {
  ProbeReplicaRequestInit,
  ProbeReplicaResponse,
} from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { Transport } from '../../core/transport/transport.ts';
import type { AddressBook } from '../../prophet/client/address-book.ts';

export interface ProbeOptions {
  readonly clock: Clock;
  readonly transport: Pick<Transport, 'call'>;
  readonly addressBook: AddressBook;
}

export const PROBE_TIMEOUT_MS = 1000;

/** Errors are MatrixErrors. */
export async function probeReplica(
  { clock, transport, addressBook }: ProbeOptions,
  toStoreId: StoreId,
  value: ProbeReplicaRequestInit,
): Promise<ProbeReplicaResponse> {
  const { response } = await transport.call(
    addressBook.requireAddress(toStoreId),
    { request: { case: 'probeReplica', value } },
    { toStoreId, deadline: clock.now() + PROBE_TIMEOUT_MS },
  );
  if (response.case === 'probeReplica') return response.value;
  throw new MatrixError(
    'INTERNAL',
    `Unexpected response from store ${toStoreId}: ${response.case}`,
  );
}
