// Renders the report of a run as one self-contained HTML page, without scripts or network access.

import type { AvailabilitySummary } from '../availability.ts';
import type { Operation } from '../history.ts';
import type { Verdict, Violation } from '../linearizable.ts';
import { availabilitySvg } from './availability-svg.ts';
import { escapeText } from './markup.ts';
import { REPORT_STYLE } from './report-style.ts';
import { timelineSvg } from './timeline-svg.ts';
import { type TimelineWindow, windowOf } from './timeline-window.ts';

export interface Report {
  readonly verdict: Verdict;
  /** The history that the verdict refers to. */
  readonly operations: readonly Operation[];
  readonly availability: AvailabilitySummary;
  /** Further details of the run, as name-value pairs. */
  readonly facts: readonly (readonly [string, string])[];
}

export function reportPage({ verdict, operations, availability, facts }: Report): string {
  const title = titleOf(verdict);
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeText(title)} \u00b7 MatrixKV</title>
<style>${REPORT_STYLE}</style>
</head>
<body>
<h1 class="${verdict.type}">${escapeText(title)}</h1>
<p>${escapeText(meaningOf(verdict))}</p>
<dl>
${facts.map(([name, value]) => `<dt>${escapeText(name)}</dt><dd>${escapeText(value)}</dd>`).join('\n')}
</dl>
${verdict.type === 'violation' ? violationPart(verdict, operations) : ''}
<h2>Answers over time</h2>
<div class="scroll">
${availabilitySvg(availability)}
</div>
${legend([
  ['ok', 'answered'],
  ['fail', 'refused: it has not happened'],
  ['unknown', 'outcome unknown: it may have happened, or may yet'],
])}
</body>
</html>
`;
}

function titleOf(verdict: Verdict): string {
  switch (verdict.type) {
    case 'linearizable':
      return 'Linearizable';
    case 'undecided':
      return 'Undecided';
    case 'violation':
      return `Not linearizable: key ${JSON.stringify(verdict.key)}`;
  }
}

function meaningOf(verdict: Verdict): string {
  switch (verdict.type) {
    case 'linearizable':
      return (
        'For each key there is one order of all operations that explains every answer and respects ' +
        'which operation ended before another began.'
      );
    case 'undecided':
      return (
        `No verdict: the search for an order on key ${JSON.stringify(verdict.key)} was given up after ` +
        `${verdict.steps} steps. This says neither that the history is good nor that it is bad.`
      );
    case 'violation':
      return (
        'No order of the operations on this key explains every answer and respects which operation ' +
        'ended before another began.'
      );
  }
}

function violationPart(violation: Violation, operations: readonly Operation[]): string {
  const window = windowOf(operations, violation);
  return `<h2>What happened</h2>
<div class="scroll from-end">
${timelineSvg(window)}
</div>
${timelineLegend(window)}
<p class="soft">Time runs from left to right, and the order of all begins and ends is exact. Distances are
stretched so that every bar can be read: the axis names the true times. Hover over a bar for its details.
<b>@7</b> means version 7.${hiddenWords(window)}</p>
<h2>The explanation</h2>
<pre>${escapeText(violation.explanation)}</pre>`;
}

function timelineLegend({ shown }: TimelineWindow): string {
  const marks = new Set(shown.map(({ mark }) => mark));
  const entries: (readonly [string, string])[] = [
    ['read', 'read'],
    ['write', 'write'],
    ['open', 'outcome unknown: it may happen at any later time'],
    ['culprit', 'the answer with which it became impossible'],
  ];
  if (marks.has('newer')) entries.push(['newer', 'an answer that is newer, and was there before']);
  if (marks.has('source')) entries.push(['source', 'wrote the value that this answer holds']);
  if (marks.has('stuck')) entries.push(['stuck', 'would have to come next, and does not fit']);
  return legend(entries);
}

function legend(entries: readonly (readonly [string, string])[]): string {
  const items = entries.map(([kind, words]) => `<li><i class="${kind}"></i>${words}</li>`);
  return `<ul class="legend">${items.join('')}</ul>`;
}

function hiddenWords({ hiddenStarts, shown }: TimelineWindow): string {
  const isNumbered = shown.some(({ place }) => place !== undefined);
  const order = isNumbered
    ? ' Numbers give the last operations of the best order that was found.'
    : '';
  if (hiddenStarts.length === 0) return order;
  return `${order} ${hiddenStarts.length} earlier operations on this key are left out.`;
}
