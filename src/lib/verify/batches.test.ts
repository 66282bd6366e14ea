import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Action, type Ending, History, type Operation, type Precondition } from './history.ts';
import { checkLinearizable } from './linearizable.ts';

type Step =
  | readonly ['read', key: string, seen: string | undefined, version: number]
  /** Ends with the step of the same batch that says so, or never. */
  | readonly ['begin', ...keys: string[]]
  | readonly ['end', ending: (position: number) => Ending];

const VALUE = 'new';
const BATCH = 7;

/** Both keys hold "old"; then one batch puts "new" into its keys while others read. */
function history(...steps: readonly Step[]): readonly Operation[] {
  const told = new History(() => 0);
  const call = (key: string, action: Action, ending: Ending): void => {
    told.end(told.begin({ process: 1, key, action }), ending);
  };
  for (const [position, key] of ['a', 'b'].entries()) {
    call(key, { type: 'put', value: 'old' }, written(position + 1, false));
  }
  let open: number[] = [];
  for (const step of steps) {
    if (step[0] === 'begin') {
      const action = { type: 'put', value: VALUE, batch: BATCH } as const;
      open = step.slice(1).map((key) => told.begin({ process: 2, key: String(key), action }));
    } else if (step[0] === 'end') {
      open.forEach((id, position) => {
        told.end(id, step[1](position));
      });
    } else {
      const [, key, value, version] = step;
      const result = value === undefined ? { type: 'absent' } : { type: 'found', value, version };
      call(key, { type: 'get' }, { type: 'ok', result } as Ending);
    }
  }
  return told.operations();
}

function written(version: number, existed = true): Ending {
  return { type: 'ok', result: { type: 'written', applied: true, existed, version } };
}

function refused(version: number): Ending {
  return { type: 'ok', result: { type: 'written', applied: false, existed: true, version } };
}

const all = (): Ending => written(5);
const unknown = (): Ending => ({ type: 'unknown' });
const isGood = (operations: readonly Operation[]): boolean =>
  checkLinearizable(operations).type === 'linearizable';

describe('a batch', () => {
  test('is accepted if all its writes are visible together, at any time', () => {
    for (const ending of [all, unknown]) {
      const before = history(
        ['begin', 'a', 'b'],
        ['read', 'a', 'old', 1],
        ['read', 'b', VALUE, 5],
        ['read', 'a', VALUE, 5],
        ['end', ending],
        ['read', 'b', VALUE, 5],
      );
      assert.ok(isGood(before));
    }
    assert.ok(isGood(history(['begin', 'a', 'b'], ['end', unknown], ['read', 'a', 'old', 1])));
  });

  test('is a violation if one key was written and another was not', () => {
    for (const ending of [all, unknown]) {
      const torn = history(
        ['begin', 'a', 'b'],
        ['end', ending],
        ['read', 'a', VALUE, 5],
        ['read', 'b', 'old', 2],
      );
      assert.ok(!isGood(torn));
    }
  });

  test('is a violation if its writes take effect one after the other', () => {
    const slow = history(
      ['begin', 'a', 'b'],
      ['read', 'a', VALUE, 5],
      ['read', 'b', 'old', 2],
      ['end', all],
      ['read', 'b', VALUE, 5],
    );
    assert.ok(!isGood(slow));
  });

  test('is a violation if it has two versions', () => {
    const torn = history(
      ['begin', 'a', 'b'],
      ['end', unknown],
      ['read', 'a', VALUE, 5],
      ['read', 'b', VALUE, 6],
    );
    assert.ok(!isGood(torn));
  });

  test('that is rejected must change nothing, and must have a failed condition', () => {
    const end: Step = ['end', (position) => refused(position + 1)];
    const conditional = (operations: readonly Operation[], precondition: Precondition) =>
      operations.map((one) => {
        const isLast = one.key === 'b' && one.action.type === 'put' && one.action.batch === BATCH;
        return isLast ? { ...one, action: { ...one.action, precondition } as Action } : one;
      });
    const quiet = history(['begin', 'a', 'b'], end, ['read', 'a', 'old', 1]);
    assert.ok(isGood(conditional(quiet, { type: 'absent' })));
    assert.ok(!isGood(conditional(quiet, { type: 'present' })), 'no condition failed');
    assert.ok(!isGood(quiet), 'there was no condition');
    const half = history(['begin', 'a', 'b'], end, ['read', 'a', VALUE, 5]);
    assert.ok(!isGood(conditional(half, { type: 'absent' })));
  });
});
