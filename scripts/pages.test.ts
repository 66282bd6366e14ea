// Checks that the references in docs and comments resolve: links and their anchors, files, folders,
// commands and ADRs. Otherwise a moved file would break them unnoticed.

import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { test } from 'node:test';

const ROOT = join(import.meta.dirname, '..');
const ROOMS = 'bench,bin,deploy,docs,examples,proto,scripts,src,test';
const FILES = globSync(['*.*', `{${ROOMS}}/**/*.*`], { cwd: ROOT });
const PAGES = FILES.filter((path) => path.endsWith('.md'));
const SOURCES = FILES.filter((path) => /\.(?:c|go|js|md|proto|sh|ts|yaml)$/.test(path));

const FENCED = /^ *```.*?^ *```/gms;
const LINK = /\]\((?<target>[^)\s]+)\)/g;
const CODE = /`(?<text>[^`\n]+)`/g;
/** Other file names may refer to the reader's own files. */
const SOURCE_NAME = /^[\w./-]*[\w-]\.(?:c|go|js|proto|sh|ts)$/;
const COMMENT = /^\s*(?:\/\/|\/?\*+|#)(?<text>.*)$/gm;
const NAMED_SOURCE = /(?<![\w./-])(?<name>[a-z][\w/-]*(?:\.[\w-]+)*\.(?:go|proto|sh|ts))\b/g;
const PATH_IN_ROOM = new RegExp(`^(?:${ROOMS.replaceAll(',', '|')})/[\\w./-]+$`);
/** A file name, directly followed by some of its methods. */
const METHODS = /`(?<file>[\w/.-]+\.ts)` (?<methods>`[#\w]+\(\)`(?:, `[#\w]+\(\)`)*)/g;
const NPM_SCRIPT = /\bnpm run (?<name>[\w:]+)/g;
/** The number may be on the next line of a comment. */
const ADR = /\bADR(?:\s|\/\/|\*|#)+(?<number>\d{4})\b/g;

test('every link in the docs resolves to a file and a heading', () => {
  const broken = PAGES.flatMap((page) =>
    found(read(page).replace(FENCED, ''), LINK)
      .filter((target) => !/^[a-z]+:/.test(target) && !leadsSomewhere(page, target))
      .map((target) => `${page}: ${target}`),
  );
  assert.deepEqual(broken, []);
});

test('every source file and folder that a page names exists', () => {
  const unknown = PAGES.flatMap((page) =>
    found(read(page).replace(FENCED, ''), CODE)
      .filter((text) => (SOURCE_NAME.test(text) || PATH_IN_ROOM.test(text)) && !isThere(text))
      .map((text) => `${page}: ${text}`),
  );
  assert.deepEqual(unknown, []);
});

test('every source file that a comment names exists', () => {
  const unknown = SOURCES.filter((path) => !path.endsWith('.md')).flatMap((path) =>
    found(read(path), COMMENT)
      .flatMap((comment) => found(comment, NAMED_SOURCE))
      .filter((name) => !isThere(name))
      .map((name) => `${path}: ${name}`),
  );
  assert.deepEqual(unknown, []);
});

test('every method that a page names next to its file exists', () => {
  const places = PAGES.flatMap((page) =>
    [...read(page).matchAll(METHODS)].map(({ groups }) => ({ page, ...groups })),
  ) as { page: string; file: string; methods: string }[];
  const unknown = places.flatMap(({ page, file, methods }) => {
    const source = SOURCES.find((path) => `/${path}`.endsWith(`/${file}`));
    const text = source === undefined ? '' : read(source);
    return [...methods.matchAll(/[#\w]+(?=\()/g)]
      .filter(
        ([name]) =>
          !new RegExp(`^ *(?:async |function\\*? |static |export |\\*)*${name}[<(]`, 'm').test(
            text,
          ),
      )
      .map(([name]) => `${page}: ${file} ${name}()`);
  });
  assert.ok(places.length > 0);
  assert.deepEqual(unknown, []);
});

test('the module sizes in docs/internals/reading.md are accurate within 10 %', () => {
  const rows = [
    ...read('docs/internals/reading.md').matchAll(/`(?<room>src\/[^`]+)` \| (?<lines>[\d,]+) \|/g),
  ];
  assert.ok(rows.length > 0);
  for (const { groups } of rows) {
    const { room = '', lines = '' } = groups ?? {};
    const files = SOURCES.filter(
      (path) => path.startsWith(`${room}/`) && !/\.test\.ts$|\/testing\//.test(path),
    );
    const found = files.reduce((sum, path) => sum + read(path).split('\n').length - 1, 0);
    const told = Number(lines.replace(',', ''));
    assert.ok(Math.abs(told - found) <= found / 10, `${room} has ${found} lines, not ${told}`);
  }
});

test('every `npm run` that a page names is a script of the package', () => {
  const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
  const unknown = PAGES.flatMap((page) =>
    found(read(page), NPM_SCRIPT)
      .filter((name) => scripts[name] === undefined)
      .map((name) => `${page}: ${name}`),
  );
  assert.deepEqual(unknown, []);
});

test('every ADR that code or pages name has a page', () => {
  const numbers = new Set(
    PAGES.filter((page) => dirname(page) === 'docs/adr').map((page) => page.slice(9, 13)),
  );
  const unknown = SOURCES.flatMap((path) =>
    found(read(path), ADR)
      .filter((number) => !numbers.has(number))
      .map((number) => `${path}: ${number}`),
  );
  assert.ok(numbers.size > 15, `Only ${numbers.size} ADRs were found`);
  assert.deepEqual(unknown, []);
});

test('the anchor of a heading matches the one that GitHub generates', () => {
  const text =
    '# If you come from `etcd`, or TiKV\n\n## [Linked](x.md): A-b_c\n## Twice\n## Twice\n';
  assert.deepEqual(
    [...anchorsOf(text)],
    ['if-you-come-from-etcd-or-tikv', 'linked-a-b_c', 'twice', 'twice-1'],
  );
});

function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

/** Returns the pattern's single capture group for every match. */
function found(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].flatMap(({ groups }) => Object.values(groups ?? {}));
}

function leadsSomewhere(page: string, target: string): boolean {
  const [path = '', anchor] = target.split('#');
  const file = path === '' ? page : relative(ROOT, join(ROOT, dirname(page), path));
  if (!existsSync(join(ROOT, file))) return false;
  return anchor === undefined || anchorsOf(read(file)).has(anchor);
}

/** Docs may omit the beginning of a path. */
function isThere(path: string): boolean {
  return existsSync(join(ROOT, path)) || FILES.some((file) => file.endsWith(`/${path}`));
}

function anchorsOf(text: string): Set<string> {
  const anchors = new Set<string>();
  for (const heading of found(text.replace(FENCED, ''), /^#+ (?<text>.+)$/gm)) {
    const anchor = heading
      .replace(/\]\([^)]*\)/g, '')
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-');
    let unique = anchor;
    for (let count = 1; anchors.has(unique); count += 1) unique = `${anchor}-${count}`;
    anchors.add(unique);
  }
  return anchors;
}
