import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { must } from '../../kernel/assert.ts';
import { SeededRandom } from '../../kernel/random.ts';
import { Availability } from '../availability.ts';
import { type Action, type Ending, History, type Operation, type Result } from '../history.ts';
import { checkLinearizable, type Violation } from '../linearizable.ts';
import { generateHistory } from '../testing/generated-history.ts';
import { reportPage } from './report-page.ts';
import { layOut } from './timeline-layout.ts';
import { timelineSvg } from './timeline-svg.ts';
import { windowOf } from './timeline-window.ts';

const GET: Action = { type: 'get' };
const UNKNOWN: Ending = { type: 'unknown' };
const ABSENT = ok({ type: 'absent' });

function ok(result: Result): Ending {
  return { type: 'ok', result };
}
function put(value: string, version?: number): Action {
  if (version === undefined) return { type: 'put', value };
  return { type: 'put', value, precondition: { type: 'version', version } };
}
function written(version: number, existed = version > 1): Ending {
  return ok({ type: 'written', applied: true, existed, version });
}
function found(value: string, version: number): Ending {
  return ok({ type: 'found', value, version });
}

/** One call after the other, a millisecond each, each by a process of its own. */
function sequence(...calls: readonly (readonly [Action, Ending])[]): readonly Operation[] {
  let time = 0;
  const history = new History(() => {
    time += 1;
    return time;
  });
  calls.forEach(([action, ending], process) => {
    history.end(history.begin({ process, key: 'k', action }), ending);
  });
  return history.operations();
}

function violationOf(operations: readonly Operation[]): Violation {
  const verdict = checkLinearizable(operations);
  assert.ok(verdict.type === 'violation');
  return verdict;
}

/** The picture's elements, by the number of the operation. */
function drawn(operations: readonly Operation[]): (id: number) => string {
  const svg = timelineSvg(windowOf(operations, violationOf(operations)));
  const bars = svg.replaceAll('\n', ' ').split('<g class="');
  return (id) => bars.find((bar) => bar.includes(`data-operation="${id}"`)) ?? '';
}

describe('the diagram of a violation shows', () => {
  test('a stale read, the newer write, and the write of the old value', () => {
    const bar = drawn(
      sequence([put('a'), written(1)], [put('b'), written(2)], [GET, found('a', 1)]),
    );
    assert.match(bar(0), /mark-source.*put a<.*ok @1<.*wrote this value/);
    assert.match(bar(1), /mark-newer.*put b<.*ok @2<.*earlier, newer version/);
    assert.match(bar(2), /read mark-culprit.*>get<.*= a @1<.*\u2717 impossible/);
    assert.match(bar(2), /<title>#2 process 2 5\.000\.\.6\.000 ms: get/);
  });

  test('a lost write: the read that finds nothing, after the linearized operations', () => {
    const bar = drawn(sequence([put('a'), written(1)], [put('b'), UNKNOWN], [GET, ABSENT]));
    assert.match(bar(0), /<circle class="place".*>1<\/text>/);
    assert.match(bar(1), /mark-open open.*outcome unknown.*may apply later/);
    assert.match(bar(2), /mark-culprit.*= absent</);
  });

  test('a write that was applied twice, whose value reappears', () => {
    const bar = drawn(
      sequence([put('a'), written(1)], [put('b'), written(2)], [GET, found('a', 3)]),
    );
    assert.match(bar(0), /mark-source/);
    assert.match(bar(2), /mark-culprit.*= a @3</);
  });

  test('two swaps from one version', () => {
    const bar = drawn(
      sequence([put('a'), written(1)], [put('b', 1), written(2)], [put('c', 1), written(3)]),
    );
    assert.match(bar(2), /write mark-culprit.*put c if @1<.*ok @3</);
    assert.match(bar(1), />2<\/text>/);
  });

  test('a write that was reported as failed, but whose value is read', () => {
    const bar = drawn(sequence([put('a'), { type: 'fail' }], [GET, found('a', 1)]));
    assert.match(bar(0), /mark-source.*error: not applied/);
    assert.match(bar(1), /mark-culprit/);
  });
});

test('markup in keys and values is escaped', () => {
  const nasty = '</svg><script>alert("1")</script>&\u0000\ud800';
  const operations = sequence([put(nasty), written(1)], [GET, found(nasty, 2)]).map(
    (operation) => ({
      ...operation,
      key: nasty,
    }),
  );
  const page = pageOf(operations);
  assert.ok(!page.includes('<script'));
  assert.ok(page.includes('&lt;/svg&gt;&lt;script&gt;'));
  assert.ok(page.isWellFormed() && !page.includes('\u0000'));
});

test('a long history is truncated to a readable size, and keeps the evidence', () => {
  for (let seed = 1; seed <= 30; seed += 1) {
    const random = new SeededRandom(seed);
    const good = generateHistory({ random, operations: 600, processes: 8, unknownPercent: 4 });
    const operations = withStaleRead(good);
    const window = windowOf(operations, violationOf(operations));
    assert.ok(window.shown.length < 40, `seed ${seed}: ${window.shown.length} are shown`);
    assert.equal(window.shown.filter(({ mark }) => mark === 'culprit').length, 1);
    checkLayout(layOut(window));
  }
});

test('evidence that fills the diagram leaves no room for other operations', () => {
  const random = new SeededRandom(1);
  const good = generateHistory({ random, operations: 600, processes: 8, unknownPercent: 4 });
  const operations = withStaleRead(good);
  const violation = violationOf(operations);
  const stuck = operations.filter(({ key }) => key === violation.key).slice(0, 16);
  const { shown } = windowOf(operations, {
    ...violation,
    evidence: { ...violation.evidence, stuck },
  });
  const others = shown.filter(({ mark, place }) => mark === 'none' && place === undefined);
  assert.equal(others.length, 0);
});

function checkLayout({ bars, width, ticks }: ReturnType<typeof layOut>): void {
  const edges = bars.flatMap(({ operation, left, right, isOpen }) => [
    { position: operation.start, x: left },
    ...(isOpen ? [] : [{ position: must(operation.end, 'It ended'), x: right }]),
  ]);
  edges.sort((a, b) => a.position - b.position);
  edges.reduce((before, edge) => {
    assert.ok(edge.x > before.x, 'Begins and ends stand in their order');
    return edge;
  });
  for (const bar of bars) {
    const letters = Math.max(bar.label.request.length, bar.label.response.length);
    assert.ok(bar.right - bar.left >= letters * 6.7, 'The words fit');
    assert.ok(bar.right <= width, 'It is within the diagram');
    for (const other of bars) {
      if (other === bar || other.lane !== bar.lane) continue;
      assert.ok(other.right <= bar.left || bar.right <= other.left, 'No bar covers another');
    }
  }
  ticks.reduce((before, tick) => {
    assert.ok(tick.x - before.x >= 70 && tick.ms >= before.ms, 'Times can be read');
    return tick;
  });
}

test('the page of a successful run shows responses over time and the longest outage', () => {
  const availability = new Availability();
  availability.resume(0);
  for (let ms = 0; ms < 2_000; ms += 100) availability.count('ok', ms);
  availability.count('fail', 2_500);
  availability.count('unknown', 4_000);
  availability.count('ok', 6_000);
  const page = reportPage({
    verdict: { type: 'linearizable', steps: 1 },
    operations: [],
    availability: availability.summary(6_100),
    facts: [['Run', 'r1 <x>']],
  });
  assert.match(page, /<h1 class="linearizable">Linearizable<\/h1>/);
  assert.match(page, /4\.1 s without a successful response/);
  assert.match(page, /<title>2\.5 s to 2\.75 s: 0 succeeded, 1 failed, 0 unknown<\/title>/);
  assert.match(page, /<dt>Run<\/dt><dd>r1 &lt;x&gt;<\/dd>/);
  assert.ok(!page.includes('class="timeline"'));
});

test('the page of an undecided run says that it has no verdict', () => {
  const page = reportPage({
    verdict: { type: 'undecided', key: 'k', steps: 77 },
    operations: [],
    availability: new Availability().summary(0),
    facts: [],
  });
  assert.match(page, /<h1 class="undecided">Undecided<\/h1>\n<p>No verdict: .*after 77 steps/);
});

function pageOf(operations: readonly Operation[]): string {
  const verdict = violationOf(operations);
  const availability = new Availability().summary(0);
  return reportPage({ verdict, operations, availability, facts: [] });
}

/** The last read answers what the first one saw. */
function withStaleRead(history: readonly Operation[]): readonly Operation[] {
  const reads = history.filter(
    ({ action, ending }) =>
      action.type === 'get' && ending.type === 'ok' && ending.result.type === 'found',
  );
  const [early, late] = [must(reads[0], 'There is a read'), must(reads.at(-1), 'There is a read')];
  return history.map((operation) =>
    operation === late ? { ...operation, ending: early.ending } : operation,
  );
}
