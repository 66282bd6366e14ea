// Serves an authorized gRPC call of a `read` or `write` method.

import type { ServerListener } from '@grpc/grpc-js';
import type { Credential } from '../../../../lib/auth/credential.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { NewCall } from '../../../../lib/wire/grpc/grpc-host.ts';
import type { Account } from '../../../server/admission.ts';
import { discardRequest } from '../../../server/grpc/call-authorizer.ts';
import type { MessageLimit } from '../../../server/grpc/request-message.ts';
import { UnaryIntake } from '../../../server/grpc/unary-intake.ts';
import type { Rpc, UnaryRunner } from '../../../server/grpc/unary-runner.ts';
import type { RequestCode, RequestMeter } from '../../../server/request-metrics.ts';
import type { EtcdMethod } from '../etcd-call.ts';
import { EtcdError, etcdError } from '../etcd-error.ts';
import { NO_REQUEST, OK, requestCodeOf, statusOf } from './grpc-status.ts';
import { ResponseWriter } from './grpc-writer.ts';
import type { OpenedCall } from './open-call.ts';

export type Meter = Pick<RequestMeter, 'rejected' | 'finished'>;

export interface UnaryOptions {
  readonly method: Exclude<EtcdMethod, { kind: 'stream' }>;
  readonly opened: OpenedCall;
  readonly credential: Credential;
  readonly account: Account;
  readonly limit: MessageLimit;
  readonly meter: Meter;
  readonly ports: { readonly clock: Clock; readonly runner: UnaryRunner };
}

export function serveUnary(newCall: NewCall, options: UnaryOptions): ServerListener {
  const { call } = newCall;
  const { method, credential, account, limit, meter } = options;
  const { clock, runner } = options.ports;
  const intake = UnaryIntake.admit(newCall, { account, limit, meter, statusOf });
  if (intake === undefined) return discardRequest(newCall);
  const writer = new ResponseWriter(newCall, account);
  /** Set only while the call runs, because each abort builds an error with a stack. */
  let running: AbortController | undefined;
  const run = (request: Uint8Array): void => {
    // grpc-js reports the deadline in wall-clock time, or as Infinity. Its timer can fire late.
    const timeoutMs = Number(call.getDeadline()) - clock.wallNow();
    const ticket = timeoutMs > 0 ? intake.takeTicket() : undefined;
    if (ticket === undefined) {
      intake.release(timeoutMs > 0 ? 'CANCELLED' : 'TIMEOUT');
      writer.end(statusOf(etcdError('timeout')));
      return;
    }
    const startedAt = clock.now();
    const finish = (code: RequestCode, sentBytes: number): void => {
      running = undefined;
      const elapsedMs = clock.now() - startedAt;
      meter.finished({ code, elapsedMs, receivedBytes: request.length, sentBytes });
    };
    const fail = (error: EtcdError | MatrixError): void => {
      const status = statusOf(error);
      finish(requestCodeOf(error), status.details.length);
      writer.end(status);
    };
    const respond = (response: object): void => {
      if (response instanceof EtcdError) {
        fail(response);
        return;
      }
      finish('OK', writer.write(method.method.response, response));
      writer.end(OK);
    };
    const abort = new AbortController();
    running = abort;
    runner.run(rpcOf(options), { request, credential, ticket, timeoutMs, abort, respond, fail });
  };
  return {
    onReceiveMetadata: () => call.startRead(),
    onReceiveMessage: (message) => intake.onMessage(message, run),
    // Only one read is started, so this happens only if there is no message.
    onReceiveHalfClose: () => {
      intake.release('INVALID_ARGUMENT');
      writer.end(NO_REQUEST);
    },
    onCancel: () => {
      intake.release();
      running?.abort();
      writer.close();
    },
  };
}

/** Returns an EtcdError as a result, because the runner treats all but MatrixErrors as bugs. */
function rpcOf({ method, opened }: UnaryOptions): Rpc {
  return {
    method: method.method,
    isWrite: method.kind === 'write',
    run: async (bytes, { deadline, signal, budget }) => {
      try {
        // The client may have taken a long time to send its request.
        if (!method.isPublic) opened.authorize();
        // The method's own codec has decoded it.
        const request = method.method.request.decodeRequest(bytes) as never;
        const call = { ...opened, deadline, budget, signal: must(signal, 'A call has no signal') };
        return await method.run(request, call);
      } catch (error) {
        if (error instanceof EtcdError) return error;
        throw error;
      }
    },
  };
}
