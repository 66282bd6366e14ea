// Applies a mutant's edits while modules load. The source files stay unchanged, and only the
// current process has the bug.

import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Edit } from './mutant.ts';

export const SOURCE = join(import.meta.dirname, '../../../src');
const NODE_URL = pathToFileURL(join(SOURCE, 'node/')).href;
const NOTED_URL = new URL('./noted-assertions.ts', import.meta.url).href;

/** Affects only modules that load after this call: see `requirePlanted`. */
export function plant(edits: readonly Edit[]): { readonly requirePlanted: () => void } {
  const byUrl = Map.groupBy(edits, ({ file }) => pathToFileURL(join(SOURCE, file)).href);
  const missing = new Set(byUrl.keys());
  registerHooks({
    resolve: (specifier, context, nextResolve) => {
      const isNoted = specifier.endsWith('/assert.ts') && context.parentURL?.startsWith(NODE_URL);
      return nextResolve(isNoted === true ? NOTED_URL : specifier, context);
    },
    load: (url, context, nextLoad) => {
      const loaded = nextLoad(url, context);
      const wanted = byUrl.get(url);
      if (wanted === undefined) return loaded;
      missing.delete(url);
      return { ...loaded, source: edited(String(loaded.source), wanted) };
    },
  });
  return {
    requirePlanted: () => {
      if (missing.size > 0) throw new Error(`Never loaded, or too early: ${[...missing].join()}`);
    },
  };
}

/**
 * Throws if the text of an edit does not occur exactly once, which means the mutant is outdated.
 */
export function edited(source: string, edits: readonly Edit[]): string {
  return edits.reduce((text, { file, replace, by }) => {
    const [before = '', ...behind] = text.split(replace);
    const [after, ...more] = behind;
    if (after === undefined || more.length > 0) {
      throw new Error(`Stands ${behind.length} times in ${file}, not once: ${replace}`);
    }
    return before + by + after;
  }, source);
}
