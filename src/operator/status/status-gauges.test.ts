import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import { NOW } from '../testing/test-world.ts';
import { DAY_MS, TlsModel } from '../testing/tls-model.ts';
import { StatusGauges } from './status-gauges.ts';

test('the gauges of TLS exist only while the cluster has it', () => {
  const values = new Map<string, number>();
  const nameOf = (labels: object = {}): string => Object.values(labels).join('/');
  const gauge = (_: string, value: number, labels?: object) => values.set(nameOf(labels), value);
  const gauges = new StatusGauges({
    ...NOOP_OBSERVER.metrics,
    gauge,
    forget: (_, labels) => values.delete(nameOf(labels)),
  });
  const daysLeft = (name: string): number =>
    Math.round(((values.get(`kv/demo/${name}`) ?? 0) * 1000 - NOW) / DAY_MS);
  const key = { namespace: 'kv', name: 'demo' };

  gauges.update(key, new TlsModel({ tls: {} }).status);
  assert.deepEqual([daysLeft('leaf'), daysLeft('authority')], [90, 1825]);
  assert.equal(values.get('kv/demo/TLSReady'), 1);
  gauges.update(key, new TlsModel().status);
  assert.deepEqual(
    [...values.keys()],
    ['Ready', 'Available', 'Progressing', 'Degraded', 'Protected'].map((type) => `kv/demo/${type}`),
  );
  gauges.update(key, undefined);
  assert.equal(values.size, 0);
});
