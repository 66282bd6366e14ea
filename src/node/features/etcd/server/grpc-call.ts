// An authorized gRPC call of the etcd API.

import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import type { Pacer } from '../../../../lib/kernel/pacer.ts';
import type { Account } from '../../../server/admission.ts';
import type { AdmittedCall } from '../../../server/grpc/admitted-call.ts';
import type { TrafficMeter } from '../usage/call-traffic.ts';
import type { SinkQueue } from './grpc-sink.ts';
import type { OpenedCall } from './open-call.ts';

export interface AdmittedEtcdCall extends AdmittedCall {
  readonly opened: OpenedCall;
  readonly ports: {
    readonly clock: Clock;
    readonly observer: Observer;
    readonly traffic: TrafficMeter;
    readonly sinkQueues: WeakMap<Account, SinkQueue>;
    /** The clients of a lost node all resume their watches while elections run. */
    readonly newWatches: Pacer;
  };
}
