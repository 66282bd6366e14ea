// The client and the handler of the peer calls to a store's `ClusterSnapshotParticipant`.

import { readWithinBudget } from '../../../../lib/backup/api/page-budget.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../../lib/kernel/ids.ts';
import type {
  BackupRequest,
  BackupRequestInit,
  BackupResponse,
  BackupResponseInit,
} from '../../../../lib/wire/gen/matrixkv/v1/backup_pb.ts';
import type { IncomingCall, Transport } from '../../../core/transport/transport.ts';
import type { AddressBook } from '../../../prophet/client/address-book.ts';
import { checkListSize } from './list-size.ts';
import type { ClusterSnapshotParticipant } from './participant.ts';

export interface RemoteStore {
  readonly transport: Pick<Transport, 'call'>;
  readonly addressBook: AddressBook;
  readonly storeId: StoreId;
  /** Applies to every call. */
  readonly deadline: number;
}

type Call = NonNullable<BackupRequestInit['call']>;
type Result = BackupResponse['result'];
type ValueOf<Case> = Extract<Result, { case: Case }>['value'];

export function remoteParticipant(store: RemoteStore): ClusterSnapshotParticipant {
  const call = (snapshotId: string, what: Call): Promise<Result> =>
    callStore(store, { snapshotId, call: what });
  const unwrap = <Case extends Result['case']>(result: Result, wanted: Case): ValueOf<Case> => {
    if (result.case === wanted) return result.value as ValueOf<Case>;
    throw new MatrixError('INTERNAL', `Store ${store.storeId} responded to another backup call`);
  };
  return {
    prepare: async (id) => unwrap(await call(id, { case: 'prepare', value: {} }), 'reports'),
    report: async (id, pauseMs) =>
      unwrap(await call(id, { case: 'report', value: { pauseMs } }), 'reports'),
    pin: async (id, states) => unwrap(await call(id, { case: 'pin', value: { states } }), 'pins'),
    confirm: async (id, states) =>
      unwrap(await call(id, { case: 'confirm', value: { states } }), 'confirmation'),
    read: async (id, position) => unwrap(await call(id, { case: 'read', value: position }), 'page'),
    resume: async (id) => void (await call(id, { case: 'resume', value: {} })),
    renew: async (id, doneShardIds) =>
      void (await call(id, { case: 'renew', value: { doneShardIds } })),
    release: async (id) => void (await call(id, { case: 'release', value: {} })),
  };
}

export async function handleBackupCall(
  { snapshotId: id, call }: BackupRequest,
  store: ClusterSnapshotParticipant,
  incoming: IncomingCall,
): Promise<BackupResponseInit> {
  switch (call.case) {
    case 'prepare':
    case 'report': {
      const value = await (call.case === 'prepare'
        ? store.prepare(id)
        : store.report(id, call.value.pauseMs));
      checkListSize(value.shards, 'store');
      return { result: { case: 'reports', value } };
    }
    case 'pin':
      return { result: { case: 'pins', value: await store.pin(id, call.value.states) } };
    case 'confirm':
      return {
        result: { case: 'confirmation', value: await store.confirm(id, call.value.states) },
      };
    case 'read': {
      const value = await readWithinBudget(() => store.read(id, call.value), incoming);
      return { result: { case: 'page', value } };
    }
    case 'resume':
      await store.resume(id);
      return {};
    case 'renew':
      await store.renew(id, call.value.doneShardIds);
      return {};
    case 'release':
      await store.release(id);
      return {};
    case undefined:
      throw new MatrixError('UNSUPPORTED', 'This node does not support the requested backup call');
  }
}

async function callStore(
  { transport, addressBook, storeId, deadline }: RemoteStore,
  value: BackupRequestInit,
): Promise<Result> {
  const { response } = await transport.call(
    addressBook.requireAddress(storeId),
    { request: { case: 'backup', value } },
    { toStoreId: storeId, deadline },
  );
  return response.case === 'backup' ? response.value.result : { case: undefined };
}
