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
<h2>Availability over time</h2>
<div class="scroll">
${availabilitySvg(availability)}
</div>
${legend([
  ['ok', 'succeeded'],
  ['fail', 'failed: not applied'],
  ['unknown', 'outcome unknown: may have been applied, or may still be'],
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
        'For each key, there is an order of the operations that explains every response and ' +
        'respects their real-time order.'
      );
    case 'undecided':
      return (
        `No verdict: the search for an order on key ${JSON.stringify(verdict.key)} reached its limit after ` +
        `${verdict.steps} steps. The history may or may not be linearizable.`
      );
    case 'violation':
      return (
        'No order of the operations on this key explains every response and respects ' +
        'their real-time order.'
      );
  }
}

function violationPart(violation: Violation, operations: readonly Operation[]): string {
  const window = windowOf(operations, violation);
  return `<h2>Timeline</h2>
<div class="scroll from-end">
${timelineSvg(window)}
</div>
${timelineLegend(window)}
<p class="soft">Time runs from left to right, and the order of all starts and ends is exact. Distances are
not to scale, so that every bar is legible. The axis shows the real times. Hover over a bar for its details.
<b>@7</b> means version 7.${hiddenWords(window)}</p>
<h2>Explanation</h2>
<pre>${escapeText(violation.explanation)}</pre>`;
}

function timelineLegend({ shown }: TimelineWindow): string {
  const marks = new Set(shown.map(({ mark }) => mark));
  const entries: (readonly [string, string])[] = [
    ['read', 'read'],
    ['write', 'write'],
    ['open', 'outcome unknown: may take effect at any later time'],
    ['culprit', 'the first response that cannot be explained'],
  ];
  if (marks.has('newer')) entries.push(['newer', 'an earlier response with a newer version']);
  if (marks.has('source')) entries.push(['source', 'wrote the value in that response']);
  if (marks.has('stuck')) entries.push(['stuck', 'must come next, but is invalid there']);
  return legend(entries);
}

function legend(entries: readonly (readonly [string, string])[]): string {
  const items = entries.map(([kind, words]) => `<li><i class="${kind}"></i>${words}</li>`);
  return `<ul class="legend">${items.join('')}</ul>`;
}

function hiddenWords({ hiddenStarts, shown }: TimelineWindow): string {
  const isNumbered = shown.some(({ place }) => place !== undefined);
  const order = isNumbered ? ' Numbers mark the last operations of the longest valid order.' : '';
  if (hiddenStarts.length === 0) return order;
  return `${order} ${hiddenStarts.length} earlier operations on this key are not shown.`;
}
