// Fuzzes the request bodies of etcd's JSON gateway.

import { DEFAULT_REQUEST_LIMITS } from '../../../src/lib/api/keyspace/request-limits.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { KV, Watch } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { Method } from '../../../src/lib/wire/protobuf/service.ts';
import { splitRequests } from '../../../src/node/features/etcd/server/json-requests.ts';
import { JsonTranscoder } from '../../../src/node/features/etcd/server/json-transcoder.ts';
import { bytesDecoder, refusesWith } from '../decoder.ts';
import type { Target } from '../target.ts';

const transcoder = new JsonTranscoder();

function bodyOf(name: string, method: Method, sample: string): Target {
  const options = { method, bytesMax: DEFAULT_REQUEST_LIMITS.maxRequestBytes };
  return bytesDecoder(name, {
    samples: [utf8(sample)],
    decode: (body) => [...splitRequests(body)].map((json) => transcoder.decode(json, options)),
    isRejection: refusesWith('INVALID_ARGUMENT', 'TOO_LARGE'),
  });
}

export const ETCD_JSON: readonly Target[] = [
  bodyOf(
    'etcd-json-txn',
    KV.methods.txn,
    '{"compare":[{"target":"MOD","key":"YQ==","mod_revision":"3"}],"success":[{"requestPut":' +
      '{"key":"YQ","value":"-_8=","lease":7587869165210533377}},{"request_txn":{"x":"\\""}}]}',
  ),
  bodyOf(
    'etcd-json-watch',
    Watch.methods.watch,
    '{"create_request":{"key":"YQ==","filters":["NOPUT",1],"prev_kv":true}}\n{"progress_request":{}}',
  ),
];
