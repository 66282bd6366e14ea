import assert from 'node:assert/strict';
import { test } from 'node:test';
import { routesOfServer } from '../testing/memory-services.ts';
import { RouteMatcher } from './route-matcher.ts';

const matcher = new RouteMatcher(routesOfServer());

test('a path is decoded segment by segment, without its query and fragment', () => {
  for (const url of ['/livez', '/%6Civez', '/livez?%zz', '/livez#%zz']) {
    assert.equal(matcher.find('GET', url)?.route.path, '/livez', url);
  }
  assert.deepEqual(matcher.find('POST', '/v1/stores/%37/drain')?.params, { id: '7' });
  assert.deepEqual(matcher.find('HEAD', '/v1/stores/7%2F8/safety')?.params, { id: '7/8' });
  for (const url of ['/livez/', '//livez', '/LIVEZ', '/v1/stores/7', '/v1/stores/7/drain']) {
    assert.equal(matcher.find('GET', url), undefined, url);
  }
});

test('a key is never decoded, and matches only after the literal prefix', () => {
  assert.equal(matcher.find('PUT', '/v1/kv/%ff/%zz')?.route.path, '/v1/kv/{key}');
  // The handler cuts the prefix off the raw path, so it would write the key "v/k".
  assert.equal(matcher.find('PUT', '/v1/%6Bv/k'), undefined);
});

test('a malformed path is rejected', () => {
  for (const url of ['/%zz', '/%ff', '/livez%', `/v1/stores/${'7'.repeat(513)}/safety`]) {
    assert.throws(() => matcher.find('GET', url), { code: 'INVALID_ARGUMENT' }, url);
  }
});
