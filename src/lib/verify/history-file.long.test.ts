import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { MatrixError } from '../kernel/errors.ts';
import { SeededRandom } from '../kernel/random.ts';
import type { Action, Ending, Operation, Precondition } from './history.ts';
import { HistoryReader, headerLine, operationLine } from './history-file.ts';
import { checkLinearizable } from './linearizable.ts';
import { generateHistory } from './testing/generated-history.ts';

const DAY_NS = 86_400_000_000_000;

const text = fc.string({ unit: 'binary', maxLength: 12 });
const number = fc.integer({ min: 0, max: Number.MAX_SAFE_INTEGER });
const precondition: fc.Arbitrary<Precondition> = fc.oneof(
  fc.constantFrom<Precondition>({ type: 'absent' }, { type: 'present' }),
  number.map((version): Precondition => ({ type: 'version', version })),
);
const condition = fc
  .tuple(fc.option(precondition, { nil: undefined }), fc.option(number, { nil: undefined }))
  .map(([one, batch]) => ({
    ...(one === undefined ? {} : { precondition: one }),
    ...(batch === undefined ? {} : { batch }),
  }));
const read = fc
  .option(number, { nil: undefined })
  .map((scan): Action => (scan === undefined ? { type: 'get' } : { type: 'get', scan }));
const write = fc.oneof(
  fc.tuple(text, condition).map(([value, one]): Action => ({ type: 'put', value, ...one })),
  condition.map((one): Action => ({ type: 'delete', ...one })),
);
const noAnswer = fc.constantFrom<Ending>({ type: 'fail' }, { type: 'unknown' });
const readEnding = fc.oneof(
  noAnswer,
  fc.constant<Ending>({ type: 'ok', result: { type: 'absent' } }),
  fc
    .tuple(text, number)
    .map(([value, version]): Ending => ({ type: 'ok', result: { type: 'found', value, version } })),
);
const writeEnding = fc.oneof(
  noAnswer,
  fc.tuple(fc.boolean(), fc.boolean(), number).map(
    ([applied, existed, version]): Ending => ({
      type: 'ok',
      result: { type: 'written', applied, existed, version },
    }),
  ),
);
const call = fc.oneof(fc.tuple(read, readEnding), fc.tuple(write, writeEnding));
const time = fc.tuple(
  fc.oneof(fc.integer({ min: 0, max: 20 }), fc.integer({ min: 0, max: 20 * DAY_NS })),
  fc.oneof(fc.integer({ min: 0, max: 20 }), fc.integer({ min: 0, max: DAY_NS })),
  fc.boolean(),
);

/** What a file holds of an operation: all but its positions, which times stand for. */
const operation: fc.Arbitrary<Operation> = fc
  .tuple(number, text, call, time)
  .map(([process, key, [action, ending], [startNs, tookNs, isOpen]]) => ({
    id: 0,
    process,
    key,
    action,
    start: 0,
    end: undefined,
    ending,
    startMs: startNs / 1e6,
    endMs: isOpen && ending.type !== 'ok' ? undefined : (startNs + tookNs) / 1e6,
  }));

function readLines(lines: readonly string[]): readonly Operation[] {
  const reader = new HistoryReader();
  for (const line of lines) reader.push(line);
  return reader.finish();
}

function bare({ id: _id, start: _start, end: _end, ...rest }: Operation): object {
  return rest;
}

describe('a history in a file', () => {
  test('round-trips, with one operation per line', async () => {
    const property = fc.property(fc.array(operation, { maxLength: 8 }), (operations) => {
      const lines = [headerLine(), ...operations.map(operationLine)];
      for (const line of lines) assert.doesNotMatch(line, /[\n\r]/);
      const back = readLines(lines);
      assert.deepEqual(back.map(bare), operations.map(bare));
      assert.deepEqual(back.map(operationLine), operations.map(operationLine));
    });
    await fc.assert(property, { numRuns: 500 });
  });

  test('preserves the real-time order, and treats equal times as concurrent', async () => {
    const property = fc.property(fc.array(operation, { maxLength: 8 }), (operations) => {
      const back = readLines([headerLine(), ...operations.map(operationLine)]);
      const positions = back.flatMap(({ start, end }) =>
        end === undefined ? [start] : [start, end],
      );
      assert.equal(new Set(positions).size, positions.length);
      for (const a of back) {
        for (const b of back) {
          const isBefore = a.endMs !== undefined && a.endMs < b.startMs;
          assert.equal(a.end !== undefined && a.end < b.start, isBefore);
        }
      }
    });
    await fc.assert(property, { numRuns: 500 });
  });

  test('gets the same verdict as in memory', () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const random = new SeededRandom(seed);
      const options = { random, operations: 200, processes: 5, unknownPercent: 5 };
      const history = generateHistory(options);
      const back = readLines([headerLine(), ...history.map(operationLine)]);
      assert.deepEqual(
        back.map(({ start, end, ending }) => [start, end, ending]),
        history.map(({ start, end, ending }) => [start, end, ending]),
      );
      assert.equal(checkLinearizable(back).type, 'linearizable');
    }
  });

  test('has a documented format that other programs can write', () => {
    const lines = [
      '{"format":"matrixkv-history","version":1}',
      '{"process":1,"key":"k","operation":"put","arguments":{"value":"a","if":"absent"},"result":{"applied":true,"existed":false,"version":1},"start":10,"end":20,"outcome":"ok"}',
      '{"process":2,"key":"k","operation":"delete","arguments":{"if":1},"result":null,"start":15,"end":null,"outcome":"unknown"}',
      '',
      '{"process":1,"key":"k","operation":"get","arguments":{"scan":3},"result":{"found":true,"value":"a","version":1},"start":30,"end":31,"outcome":"ok"}',
    ];
    const operations = readLines(lines);
    const wanted = lines.slice(1).filter((line) => line !== '');
    assert.deepEqual(operations.map(operationLine), wanted);
  });
});

const GOOD = {
  process: 1,
  key: 'k',
  operation: 'put',
  arguments: { value: 'a' },
  result: { applied: true, existed: false, version: 1 },
  start: 10,
  end: 20,
  outcome: 'ok',
};
const GET = { operation: 'get', arguments: {}, result: { found: false } };

describe('an invalid history is rejected with the line and the reason', () => {
  const cases: readonly (readonly [string, unknown, RegExp])[] = [
    ['no JSON', '{"process":1', /line 2 is invalid: .*JSON/],
    ['no object', [], /not a JSON object/],
    ['no process', { ...GOOD, process: undefined }, /"process" is not a non-negative integer/],
    ['a key that is not a string', { ...GOOD, key: 7 }, /"key" is not a string/],
    ['an unknown operation', { ...GOOD, operation: 'set' }, /"operation" is "set"/],
    ['no arguments', { ...GOOD, arguments: null }, /"arguments" is not an object/],
    ['a put without value', { ...GOOD, arguments: {} }, /"value" is not a string/],
    [
      'a misspelt condition',
      { ...GOOD, arguments: { value: 'a', iff: 1 } },
      /field "iff" is unknown/,
    ],
    ['a wrong condition', { ...GOOD, arguments: { value: 'a', if: 'new' } }, /"if" is "new"/],
    [
      'a broken condition',
      { ...GOOD, arguments: { value: 'a', if: 1.5 } },
      /"if" is not a non-negative/,
    ],
    ['an unknown field', { ...GOOD, node: 1 }, /the field "node" is unknown/],
    ['an unknown outcome', { ...GOOD, outcome: 'maybe' }, /"outcome" is "maybe"/],
    ['a success without a result', { ...GOOD, result: null }, /"result" is not an object/],
    ['a failure with a result', { ...GOOD, outcome: 'fail' }, /"result" must be null/],
    [
      'a success without an end time',
      { ...GOOD, end: null },
      /"end" is required when "outcome" is ok/,
    ],
    ['an end before the start', { ...GOOD, end: 9 }, /"end" is 9, before "start" at 10/],
    ['a start with a fraction', { ...GOOD, start: 0.5 }, /"start" is not a non-negative integer/],
    ['the result of a get for a put', { ...GOOD, result: { found: false } }, /field "found"/],
    ['the result of a put for a get', { ...GOOD, ...GET, result: GOOD.result }, /"found"/],
    [
      'a value that is absent',
      { ...GOOD, ...GET, result: { found: false, value: 'a' } },
      /"value"/,
    ],
    [
      'a found value without version',
      { ...GOOD, ...GET, result: { found: true, value: '' } },
      /version/,
    ],
  ];
  for (const [name, line, reason] of cases) {
    test(name, () => {
      const written = typeof line === 'string' ? line : JSON.stringify(line);
      assert.throws(
        () => readLines([headerLine(), written]),
        (error: unknown) =>
          error instanceof MatrixError &&
          error.code === 'INVALID_ARGUMENT' &&
          reason.test(error.text),
      );
    });
  }

  test('a foreign file, a newer format and an empty file', () => {
    assert.throws(
      () => readLines(['{"level":30,"msg":"started"}']),
      /first line must be \{"format"/,
    );
    assert.throws(() => readLines(['hello']), /line 1 is invalid/);
    const newer = headerLine().replace('1', '2');
    assert.throws(() => readLines([newer]), /the version is 2, expected 1/);
    assert.throws(() => readLines([]), /it is empty/);
  });

  test('arbitrary text is either parsed or rejected', async () => {
    const json = fc.oneof(
      fc.json(),
      fc.string(),
      call.map((one) => JSON.stringify(one)),
    );
    const property = fc.property(fc.array(json), (lines) => {
      try {
        readLines([headerLine(), ...lines]);
      } catch (error) {
        assert.ok(error instanceof MatrixError, String(error));
      }
    });
    await fc.assert(property, { numRuns: 300 });
  });
});
