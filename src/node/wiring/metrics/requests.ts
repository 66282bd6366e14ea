// The metrics of client requests and admission control.

import { ERROR_CODES } from '../../../lib/kernel/errors.ts';
import { allOf, type MetricTable } from '../../../lib/telemetry/metric-table.ts';
import type { RejectionReason } from '../../server/admission.ts';
import {
  ORDINARY_CODES,
  PROTOCOLS,
  REQUEST_SECONDS,
  TIMED_OPERATIONS,
  UNTIMED_OPERATIONS,
} from '../../server/request-metrics.ts';
import { SECONDS } from './buckets.ts';

const ROUTE = 'the method and path pattern of a route';

export const REQUEST_METRICS: MetricTable = {
  matrixkv_requests_total: {
    type: 'counter',
    help: `Requests of the key-value API and the etcd API, counted once on the node that the client called. Every code is a server failure except ${ORDINARY_CODES.join(', ')}.`,
    labels: {
      protocol: PROTOCOLS,
      operation: [...TIMED_OPERATIONS, ...UNTIMED_OPERATIONS, 'unknown'],
      code: ['OK', ...ERROR_CODES],
    },
  },
  matrixkv_request_seconds: {
    type: 'histogram',
    help: 'Time from the complete request to its result, including forwarding. Requests that are rejected on arrival are not timed.',
    labels: { protocol: PROTOCOLS, operation: TIMED_OPERATIONS },
    buckets: REQUEST_SECONDS,
  },
  matrixkv_request_bytes_total: {
    type: 'counter',
    help: 'Approximate payload of key-value requests and their responses, without headers and framing. JSON responses count characters.',
    labels: { protocol: PROTOCOLS, operation: TIMED_OPERATIONS, direction: ['received', 'sent'] },
  },
  matrixkv_http_requests_total: {
    type: 'counter',
    help: 'HTTP requests by route pattern and status code.',
    labels: { route: ROUTE, status: 'an HTTP status code' },
  },
  matrixkv_http_request_seconds: {
    type: 'histogram',
    help: 'HTTP request latency, by route pattern. Watches are not timed.',
    labels: { route: ROUTE },
    buckets: SECONDS,
  },
  matrixkv_watchers: {
    type: 'gauge',
    help: 'Number of open watch streams and waiting polls of clients.',
  },
  matrixkv_watch_events_total: {
    type: 'counter',
    help: 'Events sent to watchers. A change counts once for each watcher.',
  },
  matrixkv_admission_requests: {
    type: 'gauge',
    help: 'Number of client requests that are being received or executed.',
  },
  matrixkv_admission_requests_limit: {
    type: 'gauge',
    help: 'Number of requests in flight at which admission control rejects new ones.',
  },
  matrixkv_node_request_bytes: {
    type: 'gauge',
    help: 'Bytes of requests that are being received or executed.',
  },
  matrixkv_admission_request_limit_bytes: {
    type: 'gauge',
    help: 'Memory budget for requests. Large requests are rejected when it is exhausted.',
  },
  matrixkv_node_response_bytes: {
    type: 'gauge',
    help: 'Bytes of responses that are reserved or have not left their sockets.',
  },
  matrixkv_admission_response_limit_bytes: {
    type: 'gauge',
    help: 'Memory budget for responses to clients. Responses to other nodes have a second budget of this size.',
  },
  matrixkv_admission_waiting_reads: {
    type: 'gauge',
    help: 'Number of reads that are queued for response memory.',
  },
  matrixkv_admission_rejections_total: {
    type: 'counter',
    help: 'Reservations that admission control rejected, by the exhausted limit. A request can cause more than one.',
    labels: {
      reason: allOf<RejectionReason>({
        requests: true,
        'request-bytes': true,
        'waiting-reads': true,
        watchers: true,
      }),
    },
  },
  matrixkv_admission_disconnects_total: {
    type: 'counter',
    help: 'Stalled client connections that were closed because the memory budget was exhausted.',
  },
};
