import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LOGIN_EXPIRY_VERSION } from '../../../../lib/kernel/cluster/cluster-version.ts';
import { ManualClock } from '../../../server/testing/memory-services.ts';
import { LOGIN_TTL_MS, Logins } from './logins.ts';

test('a stream extends its login however many other logins its keyspace has', () => {
  const clock = new ManualClock();
  const logins = new Logins({ clock, clusterVersion: () => LOGIN_EXPIRY_VERSION });
  const { issuedAt } = logins;
  const loginOf = (id: number) => ({ keyspace: 'k', user: 'root', id, issuedAt });
  for (let id = 2; id < 20_000; id += 1) logins.use(loginOf(id));
  clock.advance(LOGIN_TTL_MS / 2);
  logins.use(loginOf(0));
  logins.use(loginOf(1), 'stream');
  clock.advance(LOGIN_TTL_MS / 2);
  assert.deepEqual([logins.use(loginOf(0)), logins.use(loginOf(1))], [false, true]);
});
