// Calls the pins of a store. Unlike a shard operation, such a call does not follow the leader.

import type { ScanResult } from '../../../../lib/api/kv/kv-types.ts';
import { type ErrorCode, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../../lib/kernel/ids.ts';
import type { ScanResponseInit } from '../../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import {
  checkedScan,
  fromScanResponse,
  toScanResponse,
} from '../../../../lib/wire/protobuf/kv-codec.ts';
import { withinBudget } from '../../../core/routing/call-context.ts';
import type { RouterOptions } from '../../../core/routing/router.ts';
import type { IncomingCall } from '../../../core/transport/transport.ts';
import { claimPage } from '../keys/item-pages.ts';
import type { PinCall, Pins } from './pins.ts';

export type PinCallOptions = Pick<RouterOptions, 'transport' | 'addressBook' | 'localStore'>;

export type CallPins = (storeId: StoreId, call: PinCall) => Promise<ScanResult>;

/** Errors of the remote store that are passed on unchanged, because a retry would repeat them. */
const FINAL_CODES: readonly ErrorCode[] = ['SNAPSHOT_GONE', 'TOO_LARGE'];

export function pinCaller(
  { transport, addressBook, localStore }: PinCallOptions,
  localPins: () => Pins,
): CallPins {
  return async (storeId, call) => {
    if (storeId === localStore()?.storeId) return await localPins().handle(call);
    const { response } = await transport
      .call(
        addressBook.requireAddress(storeId),
        { request: { case: 'pin', value: call } },
        { toStoreId: storeId, deadline: call.deadline },
      )
      .catch((error: unknown) => {
        if (!(error instanceof MatrixError) || FINAL_CODES.includes(error.code)) throw error;
        const text = `Store ${storeId} has a part of the snapshot, and does not respond: ${error.text}`;
        throw new MatrixError('UNAVAILABLE', text, { cause: error });
      });
    if (response.case === 'pin') return claimPage(fromScanResponse(response.value), call.budget);
    throw new MatrixError(
      'INTERNAL',
      `Unexpected response from store ${storeId}: ${response.case}`,
    );
  };
}

export async function handlePinCall(
  request: Omit<PinCall, 'deadline'>,
  pins: Pins,
  { deadline, budget }: IncomingCall,
): Promise<ScanResponseInit> {
  if (request.scan !== undefined) checkedScan(request.scan);
  const read = (): Promise<ScanResult> => pins.handle({ ...request, deadline, budget });
  // A renewal must not wait for memory.
  return toScanResponse(await (request.mark ? withinBudget({ deadline, budget }, read) : read()));
}
