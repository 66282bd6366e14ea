import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { type Fields, NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { RejectionLog } from './transport-context.ts';

function loggedBy(report: (log: RejectionLog) => void): readonly Fields[] {
  const lines: Fields[] = [];
  const log = { ...NOOP_OBSERVER.log, warn: (fields: Fields) => lines.push(fields) };
  report(new RejectionLog({ clock: new SystemClock(), observer: { ...NOOP_OBSERVER, log } }));
  return lines;
}

const FOREIGN = new MatrixError('STORE_MISMATCH', 'Peer is of another cluster');

test('each rejected address is logged once', () => {
  const lines = loggedBy((log) => {
    for (const address of ['a:1', 'a:1', 'b:1']) log.report(address, FOREIGN);
  });
  assert.deepEqual(
    lines.map(({ address }) => address),
    ['a:1', 'b:1'],
  );
});

test('an address of megabytes is neither stored nor logged in full', () => {
  const long = 'x'.repeat(2 ** 20);
  const lines = loggedBy((log) => {
    log.report(long, FOREIGN);
    log.report(`${long}y`, FOREIGN);
  });
  assert.deepEqual(
    lines.map(({ address }) => String(address).length),
    [256],
  );
});
