// Makes a client connect again when its certificate is outdated. etcd checks a certificate only in
// the handshake, so its clients keep their connections. They read the files for each new one.

import { constants } from 'node:http2';
import type { CertificateState } from '../../../../lib/auth/access-control.ts';
import type { NewCall } from '../../../../lib/wire/grpc/grpc-host.ts';
import { etcdError } from '../etcd-error.ts';
import type { OpenedCall } from './open-call.ts';

/** Returns true if it has refused the call, which gRPC then repeats on a new connection. */
export function refuseOutdated({ stream }: NewCall, state: CertificateState): boolean {
  if (state === 'current') return false;
  stream.session?.close();
  // A call with a rejected certificate gets its denial, because the next one may be no better.
  if (state === 'rejected') return false;
  stream.close(constants.NGHTTP2_REFUSED_STREAM);
  return true;
}

/** Ends a stream with the status after which the client resumes it. After a denial it would not. */
export function endingWhenOutdated(
  { stream }: NewCall,
  { opened, stateOf }: { readonly opened: OpenedCall; stateOf(): CertificateState },
): OpenedCall {
  const authorize = (): void => {
    if (stateOf() !== 'outdated') {
      opened.authorize();
      return;
    }
    stream.session?.close();
    throw etcdError('stopped');
  };
  return { ...opened, authorize };
}
