// Keeps the alert rules, their promtool cases and the manual consistent.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { ALERT_NAMES, RULES } from './shipped-files.ts';

const CASES = join(import.meta.dirname, 'alert-cases.yaml');

test('every alert has a case in which it fires and one in which it does not', () => {
  const { tests }: { tests: { name: string }[] } = parse(readFileSync(CASES, 'utf8'));
  const kinds = tests.map(({ name }) => /^\w+ (?:fires|is silent)/.exec(name)?.[0]);
  const expected = ALERT_NAMES.flatMap((name) => [`${name} fires`, `${name} is silent`]);
  assert.deepEqual([...new Set(kinds)], expected);
});

test('every alert refers to a complete section of the runbook', () => {
  const [, ...sections] = readPage('docs/operate/runbook.md').split(/^## /m);
  assert.deepEqual(
    sections.map((section) => section.split('\n', 1)[0]),
    ALERT_NAMES,
  );
  for (const section of sections) {
    assert.match(section, /\*\*Meaning:.+\*\*Impact:.+\*\*Diagnosis:.+```sh.+\*\*Remedy:/s);
  }
  for (const { alert, annotations } of RULES) {
    assert.equal(annotations.runbook, `docs/operate/runbook.md#${alert.toLowerCase()}`);
  }
});

test('the manual lists every rule with its severity and delay', () => {
  const rows = readPage('docs/reference/alerts.md').matchAll(
    /^\| \[(MatrixKV\w+)\]\S+ \| (\w+) \|.+\| ?(\w*) \|$/gm,
  );
  assert.deepEqual(
    [...rows].map((row) => row.slice(1)),
    RULES.map((rule) => [rule.alert, rule.labels.severity, rule.for ?? '']),
  );
});

function readPage(path: string): string {
  return readFileSync(join(import.meta.dirname, '../../..', path), 'utf8');
}
