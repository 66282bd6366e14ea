// Fuzzes text from users, clients and files: options, addresses, bodies, queries and histories.

import * as keyv from '../../../src/adapters/keyv-entry.ts';
import { parseLocation } from '../../../src/cli/backup/location.ts';
import { CliError, EXIT_CODES } from '../../../src/cli/exit-codes.ts';
import { parseEndpoints } from '../../../src/cli/http/endpoints.ts';
import { Item } from '../../../src/client/item.ts';
import { parseHex, toHex } from '../../../src/console/model/bytes.ts';
import * as notation from '../../../src/console/model/key-notation.ts';
import { AssertionError } from '../../../src/lib/kernel/assert.ts';
import { utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { formatTime, parseTime } from '../../../src/lib/kernel/clock.ts';
import { parseObjectOrEmpty } from '../../../src/lib/kernel/json-reader.ts';
import {
  formatHostPort,
  parseDuration,
  parseHostPort,
  parseSize,
} from '../../../src/lib/kernel/quantity.ts';
import { HistoryReader, headerLine, operationLine } from '../../../src/lib/verify/history-file.ts';
import { parseConfig } from '../../../src/node/config/config.ts';
import * as policyJson from '../../../src/node/features/auth/server/policy-json.ts';
import { parseBatch } from '../../../src/node/features/kv/server/batch-json.ts';
import {
  isNotModified,
  readMismatch,
  writePrecondition,
} from '../../../src/node/features/kv/server/preconditions.ts';
import {
  decodeScanToken,
  encodeScanToken,
} from '../../../src/node/features/kv/server/scan-routes.ts';
import { parseFields, stringField } from '../../../src/node/server/routes/input/json-body.ts';
import { decodePercent, parseInteger, Query } from '../../../src/node/server/routes/input/query.ts';
import { parseClaimName } from '../../../src/operator/cluster/names.ts';
import { parseOperatorConfig } from '../../../src/operator/config.ts';
import { KubeError } from '../../../src/operator/kube/kube-client.ts';
import { formatKey, parseKey } from '../../../src/operator/kube/object-key.ts';
import { parseResponse } from '../../../src/operator/kube/responses.ts';
import { clusterOf } from '../../../src/operator/testing/test-world.ts';
import { refusesWith, textDecoder } from '../decoder.ts';
import type { Target } from '../target.ts';

const isInvalid = refusesWith('INVALID_ARGUMENT');
const never = (): boolean => false;

const CONFIG = [
  '--name=node0',
  '--data-dir=/data',
  '--cluster-id=demo',
  '--roles=prophet,data',
  '--initial-prophet=node0=127.0.0.1:9080',
  '--max-replicas=1',
  '--labels=zone=a,rack=r1',
  '--shard-capacity=1MiB',
  '--store-down-after=10s',
  '--listen=[::1]:9080',
  '--ballast=0',
].join('\n');

const OPERATOR = [
  '--watch-namespaces=kv,other',
  '--image-repository=matrixkv/matrixkv',
  '--http=[::]:8080',
  '--lease-namespace=kv',
  '--identity=operator-1',
  '--watch-nodes=true',
  '--log-level=info',
].join('\n');

const HISTORY = [
  headerLine(),
  '{"process":1,"key":"k","operation":"put","arguments":{"value":"v","if":3},' +
    '"result":{"applied":true,"existed":false,"version":4},"start":10,"end":20,"outcome":"ok"}',
  '{"process":2,"key":"k","operation":"get","arguments":{},"result":null,"start":10,"end":null,' +
    '"outcome":"unknown"}',
].join('\n');

export const TEXTS: readonly Target[] = [
  textDecoder('console-key', {
    samples: ['user/Zoë \\xFF\\\\'],
    decode: notation.parseKey,
    encode: notation.formatKey,
    isRejection: (error) => error instanceof SyntaxError,
  }),
  textDecoder('console-hex', {
    samples: ['00 ff\n7B'],
    decode: parseHex,
    encode: toHex,
    isRejection: (error) => error instanceof SyntaxError,
  }),
  textDecoder('options', {
    samples: [CONFIG],
    decode: (text) => parseConfig(text.split('\n'), {}),
    isRejection: isInvalid,
  }),
  textDecoder('environment', {
    samples: [CONFIG.replaceAll('--', '')],
    decode: (text) => parseConfig([], environmentOf(text)),
    isRejection: isInvalid,
  }),
  textDecoder('size', { samples: ['1.5 GiB', '4096'], decode: parseSize, isRejection: never }),
  textDecoder('duration', { samples: ['250ms', '1h'], decode: parseDuration, isRejection: never }),
  textDecoder('time', {
    samples: ['2026-12-20T10:00:00.000Z', '2026-12-20T10:00:00Z'],
    decode: parseTime,
    encode: (wallMs) => (wallMs === undefined ? '' : formatTime(wallMs)),
    isRejection: never,
  }),
  textDecoder('error-page', {
    samples: ['{"error":{"code":"TIMEOUT"}}', '<html>Bad Gateway</html>'],
    decode: parseObjectOrEmpty,
    isRejection: never,
  }),
  textDecoder('operator-options', {
    samples: [OPERATOR],
    decode: (text) => parseOperatorConfig(text.split('\n'), {}),
    // The error is a one-line message for the user.
    isRejection: (error) => error instanceof Error && !(error instanceof AssertionError),
  }),
  textDecoder('kubernetes-answer', {
    samples: ['{"kind":"Pod","metadata":{"name":"demo-data-0"}}'],
    decode: parseResponse,
    isRejection: (error) => error instanceof KubeError,
  }),
  textDecoder('kubernetes-key', {
    samples: ['kv/demo', 'worker-1'],
    decode: parseKey,
    encode: formatKey,
    isRejection: never,
  }),
  textDecoder('kubernetes-claim', {
    samples: ['data-demo-data-12', 'data-demo-prophet-0'],
    decode: (name) => parseClaimName(clusterOf(), name),
    isRejection: never,
  }),
  textDecoder('address', {
    samples: ['127.0.0.1:8080', '[::1]:80', 'node-0.svc:9080'],
    decode: parseHostPort,
    encode: (address) => (address === undefined ? '' : formatHostPort(address)),
    isRejection: never,
  }),
  textDecoder('endpoints', {
    samples: ['http://127.0.0.1:8080,localhost:8081', 'https://node/'],
    decode: parseEndpoints,
    encode: (endpoints) => endpoints.join(),
    isRejection: (error) => error instanceof CliError && error.exitCode === EXIT_CODES.usage,
  }),
  textDecoder('backup-location', {
    samples: ['s3://bucket/a b//c/', 'file:///var/my%20backups', '~/backups', 'backups/'],
    decode: parseLocation,
    isRejection: (error) => error instanceof CliError && error.exitCode === EXIT_CODES.usage,
  }),
  textDecoder('percent', {
    samples: ['a%20b%FFc', '%00'],
    decode: (text) => decodePercent(latin1(text), 'Key'),
    encode: (bytes) => view(bytes).toString('hex').replaceAll(/../g, '%$&'),
    isRejection: isInvalid,
  }),
  textDecoder('query', {
    samples: ['prefix=a%20b&limit=10&reverse&timeout=5000', 'key=%C3%A9&local=true'],
    decode: readQuery,
    isRejection: isInvalid,
  }),
  textDecoder('whole-number', {
    samples: ['17', '9007199254740991'],
    decode: (text) => parseInteger(text, 'Limit'),
    encode: String,
    isRejection: isInvalid,
  }),
  textDecoder('scan-token', {
    samples: [encodeScanToken({ isReverse: true, next: utf8('key') })],
    decode: decodeScanToken,
    encode: encodeScanToken,
    isRejection: isInvalid,
  }),
  textDecoder('json-body', {
    samples: ['{"key":"k1","value":"v\\u00e9"}', '{"key":"\\ud83d\\ude00"}'],
    decode: (text) => stringField(parseFields(Buffer.from(text, 'utf8'), ['key', 'value']), 'key'),
    encode: (key) => JSON.stringify({ key }),
    isRejection: isInvalid,
  }),
  textDecoder('permissions-body', {
    samples: [
      '{"permissions":[{"type":"read","prefix":"shop/"},{"type":"monitor"}]}',
      '{"permissions":[{"type":"keyspace","name":"shop"}]}',
      '{"permissions":[{"type":"write","prefix":"/wA=","encoding":"base64"}]}',
    ],
    decode: (text) => policyJson.parsePermissions(Buffer.from(text, 'utf8')),
    encode: (list) => JSON.stringify({ permissions: list.map(policyJson.permissionToJson) }),
    isRejection: isInvalid,
  }),
  textDecoder('roles-body', {
    samples: ['{"roles":["shop","ops"]}'],
    decode: (text) => policyJson.parseRoles(Buffer.from(text, 'utf8')),
    encode: (roles) => JSON.stringify({ roles }),
    isRejection: isInvalid,
  }),
  textDecoder('revocation-body', {
    samples: ['{"roles":["shop"],"permissions":[{"type":"read","prefix":"shop/"}]}'],
    decode: (text) => policyJson.parseRevocation(Buffer.from(text, 'utf8')),
    encode: ({ roles, permissions }) =>
      JSON.stringify({ roles, permissions: permissions.map(policyJson.permissionToJson) }),
    isRejection: isInvalid,
  }),
  textDecoder('token-body', {
    samples: ['{"user":"app","description":"CI","ttlSeconds":3600}'],
    decode: (text) => policyJson.parseTokenRequest(Buffer.from(text, 'utf8')),
    encode: ({ ttlMs, ...fields }) => JSON.stringify({ ...fields, ttlSeconds: ttlMs / 1000 }),
    isRejection: isInvalid,
  }),
  textDecoder('batch-body', {
    samples: [
      '{"writes":[{"type":"put","key":"YQ==","value":"AP8=","encoding":"base64","if":"absent"},' +
        '{"type":"delete","key":"\\u00e9","if":17}]}',
      `{"writes":[{"type":"check-range","start":"a","end":"","digest":"${'0a'.repeat(32)}"}]}`,
    ],
    decode: (text) => parseBatch(Buffer.from(text, 'utf8')),
    isRejection: isInvalid,
  }),
  textDecoder('hashed-keyv-entry', {
    samples: ['"key"\nvalue', '\nvalue'],
    decode: (text) => {
      const item = new Item({ key: Uint8Array.of(0xff), value: Buffer.from(text), version: 1 });
      return [keyv.decodeKey(item, ''), keyv.decodeValue(item)];
    },
    isRejection: (error) => error instanceof SyntaxError,
  }),
  textDecoder('preconditions', {
    samples: ['"17"', '*'],
    decode: (text) => [
      isNotModified({ 'if-none-match': text }, 3),
      readMismatch({ 'if-match': text }, 3),
      writePrecondition({ 'if-match': text }),
    ],
    isRejection: isInvalid,
  }),
  textDecoder('history', {
    samples: [HISTORY],
    decode: readHistory,
    encode: writeHistory,
    isRejection: isInvalid,
  }),
];

/** Node exposes a request line as Latin-1, with one character per byte. */
function latin1(text: string): string {
  return Buffer.from(text, 'latin1').toString('latin1');
}

function readQuery(text: string): unknown {
  const query = Query.parse(latin1(text));
  return [
    query.text('key'),
    query.bytes('prefix'),
    query.integer('limit'),
    query.flag('reverse'),
    query.flag('local'),
  ];
}

function environmentOf(text: string): Readonly<Record<string, string>> {
  const pairs = text.split('\n').map((line): [string, string] => {
    const at = line.indexOf('=');
    const name = line.slice(0, at).toUpperCase().replaceAll('-', '_');
    return [`MATRIXKV_${name}`, line.slice(at + 1)];
  });
  return Object.fromEntries(pairs);
}

function readHistory(text: string) {
  const reader = new HistoryReader();
  for (const line of text.split('\n')) reader.push(line);
  return reader.finish();
}

function writeHistory(operations: ReturnType<typeof readHistory>): string {
  return [headerLine(), ...operations.map(operationLine)].join('\n');
}
