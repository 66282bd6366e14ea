import assert from 'node:assert/strict';
import { test } from 'node:test';
import { STATUS } from '../../lib/api/admin/auth.ts';
import { checked } from '../../lib/kernel/json-shape.ts';
import { summarizeSecurity } from './security-status.ts';

const PROTECTED = { authEnabled: true, tlsMode: 'require', isUnprotected: false, revision: 7 };
const PLAIN = { authEnabled: false, tlsMode: 'off', isUnprotected: false };

function summarize(nodes: readonly object[], unreachable: readonly string[] = []) {
  const named = nodes.map((node, index) => ({ name: `n${index}`, ...node }));
  return summarizeSecurity(checked({ revision: 7, nodes: named, unreachable }, STATUS));
}

test('nodes that agree cause no warning', () => {
  const [on, off] = [
    { tls: 'require', authentication: 'on', warnings: [], tlsWarnings: [] },
    { tls: 'off', authentication: 'off', warnings: [], tlsWarnings: [] },
  ];
  assert.deepEqual(summarize([PROTECTED, PROTECTED]), on);
  assert.deepEqual(summarize([PLAIN, PLAIN], ['n2']), off);
});

test('the warnings name the nodes that differ, lag or do not respond', () => {
  const open = { ...PLAIN, tlsMode: 'prefer' };
  assert.deepEqual(summarize([PROTECTED, { ...PROTECTED, revision: 6 }, open], ['n3']), {
    tls: 'mixed',
    authentication: 'mixed',
    warnings: [
      '--tls differs: require (n0, n1), prefer (n2)',
      '--auth differs: on (n0, n1), off (n2). Anyone can read and write all keys through n2: start every node with --tls require and --auth',
      'the latest change of users or roles has not reached n1',
      'the settings of n3 are unknown',
    ],
    tlsWarnings: [],
  });
});

test('each TLS warning is listed once, with the nodes that report it', () => {
  const warns = (tlsWarning: string) => ({ ...PROTECTED, tlsWarning });
  const { tlsWarnings } = summarize([
    warns('expires'),
    PROTECTED,
    warns('corrupt'),
    warns('expires'),
  ]);
  assert.deepEqual(tlsWarnings, ['n0, n3: expires', 'n2: corrupt']);
});
