// The project rules that Biome cannot check: its import restrictions match the text of a specifier
// rather than the file that it resolves to, and it neither wraps nor reads comments.

import { posix } from 'node:path';
import { ALLOWED_IMPORTS, BELOW_CORE, CORE, ENTRY_POINTS, IMPORTERS } from './tidy-rules.ts';

export interface SourceFile {
  /** Relative to the repository, with forward slashes. */
  readonly path: string;
  readonly text: string;
}

/** Both paths are relative to `src`. */
interface Import {
  readonly from: string;
  readonly to: string;
}

const RELATIVE_IMPORT = /(?:\bfrom |\bimport[ (])'(?<specifier>\.[^']*)'/g;
const VAGUE_NAME = /(?:^|\/)(?<name>common|helpers?|index|misc|utils?)[/.]/;
/** The brackets keep this line from matching itself. */
const UNFINISHED = /\b(?:FIX[M]E|TO[D]O|XX[X])\b/;
const COMMENT = /^ *(?:\/[/*]|\*)/;
const COMMENT_COLUMNS_MAX = 100;
const OWN_STORE = 'examples/own-store';
const OWN_STORE_LINES_MAX = 300;

/** Returns one line for each problem, sorted. */
export function checkProject(files: readonly SourceFile[]): readonly string[] {
  const written = files.filter(({ path }) => !path.startsWith('src/lib/wire/gen/'));
  const product = written.filter(({ path }) =>
    /^src\/(?!.*(?:\/testing\/|\.test\.ts$))/.test(path),
  );
  const imports = product.flatMap(importsOf);
  // A check that has seen nothing must not pass.
  if (imports.length === 0) return ['Found no imports in src'];
  return [
    ...written.flatMap(checkText),
    ...product.flatMap(({ path }) =>
      moduleOf(posix.relative('src', path)) === undefined
        ? [`${path}: belongs to no module of scripts/tidy-rules.ts`]
        : [],
    ),
    ...imports.flatMap(checkImport),
    ...checkSubfolders(imports),
    ...checkOwnStore(files),
  ].sort();
}

function importsOf({ path, text }: SourceFile): readonly Import[] {
  const from = posix.relative('src', path);
  return [...text.matchAll(RELATIVE_IMPORT)].map(({ groups }) => {
    return { from, to: posix.join(posix.dirname(from), groups?.['specifier'] ?? '') };
  });
}

/** The innermost module that contains `path`. `node` is a module only for its own files. */
function moduleOf(path: string): string | undefined {
  const folder = posix.dirname(path);
  if (folder in ALLOWED_IMPORTS) return folder;
  const outer = folder === '.' || folder === '..' ? undefined : moduleOf(folder);
  return outer === 'node' ? undefined : outer;
}

function checkImport({ from, to }: Import): readonly string[] {
  const [importer, imported = ''] = [moduleOf(from), moduleOf(to)];
  if (importer === undefined) return [];
  if (to.includes('/testing/')) return [`src/${from}: ${to} is test code and is not shipped`];
  if (CORE.includes(importer) && ![...CORE, ...BELOW_CORE].includes(imported)) {
    return [`src/${from}: the core must not import the feature ${to}`];
  }
  if (`${importer}/`.startsWith('node/server/') && to.startsWith('node/features/')) {
    return [`src/${from}: the servers must not import the feature ${to}`];
  }
  const importers = IMPORTERS[posix.dirname(to)];
  if (importers?.includes(from) === false && posix.dirname(from) !== posix.dirname(to)) {
    return [`src/${from}: only ${importers.join(' and ')} may import ${to}`];
  }
  const allowed = ALLOWED_IMPORTS[importer] ?? [];
  if (imported === importer || allowed.includes(to)) return [];
  if (!allowed.includes(imported)) return [`src/${from}: ${importer} must not import ${to}`];
  const entryPoints = ENTRY_POINTS[imported];
  if (entryPoints === undefined || entryPoints.includes(posix.relative(imported, to))) return [];
  return [`src/${from}: ${to} is internal to ${imported}: import ${entryPoints.join(', ')}`];
}

/** If two folders beside each other import each other, a reader can start with neither. */
function checkSubfolders(imports: readonly Import[]): readonly string[] {
  const edges = new Map<string, string>();
  for (const { from, to } of imports) {
    const folders = [from, to].map((path) => posix.dirname(path));
    const [outer = '', inner = ''] = folders.toSorted();
    if (!inner.startsWith(`${outer}/`) && moduleOf(from) === moduleOf(to)) {
      edges.set(folders.join(' '), from);
    }
  }
  return [...edges].flatMap(([edge, path]) => {
    const [one = '', other = ''] = edge.split(' ');
    const back = edges.get(`${other} ${one}`);
    if (back === undefined || one >= other) return [];
    return [`src/${path}: ${one} and ${other} import each other (see src/${back})`];
  });
}

/** The example proves that the core is enough for a store. An import of a type counts too. */
function checkOwnStore(files: readonly SourceFile[]): readonly string[] {
  const own = files.filter(({ path }) => path.startsWith(`${OWN_STORE}/`));
  const lines = own.reduce((sum, { text }) => sum + text.trimEnd().split('\n').length, 0);
  const problems: string[] = [];
  if (lines > OWN_STORE_LINES_MAX) {
    problems.push(`${OWN_STORE}: has ${lines} lines, and may have ${OWN_STORE_LINES_MAX}`);
  }
  const byPath = new Map(files.map((file) => [file.path, file]));
  // The loop also visits the files that it adds.
  const reached = new Set(own);
  for (const file of reached) {
    for (const { to } of importsOf(file)) {
      const path = posix.join('src', to);
      const imported = byPath.get(path);
      if (path.startsWith('src/node/features/')) {
        problems.push(`${file.path}: ${OWN_STORE} must not reach the feature ${path}`);
      } else if (imported !== undefined) reached.add(imported);
    }
  }
  return problems;
}

function checkText({ path, text }: SourceFile): readonly string[] {
  const problems: string[] = [];
  const name = VAGUE_NAME.exec(path)?.groups?.['name'];
  if (name !== undefined) problems.push(`${path}: the name "${name}" does not describe a job`);
  for (const [index, line] of text.split('\n').entries()) {
    const place = `${path}:${index + 1}`;
    if (UNFINISHED.test(line)) problems.push(`${place}: finish the work or open an issue`);
    if (COMMENT.test(line) && line.length > COMMENT_COLUMNS_MAX && !line.includes('://')) {
      problems.push(`${place}: wrap the comment at ${COMMENT_COLUMNS_MAX} columns`);
    }
  }
  return problems;
}
