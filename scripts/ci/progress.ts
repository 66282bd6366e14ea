// Saves the results of the release plan, so that a later run on the same code can resume.

import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { StepResult } from './step.ts';

export interface Progress {
  readonly results: ReadonlyMap<string, StepResult>;
  save(result: StepResult): void;
}

/**
 * Returns undefined outside a Git repository, where nothing identifies the code. A strict run has
 * its own results, because the steps of another may have skipped tests.
 */
export function openProgress({ isStrict }: { readonly isStrict: boolean }): Progress | undefined {
  const untracked = 'git ls-files --others --exclude-standard | git hash-object --stdin-paths';
  const code = outputOf(`git rev-parse HEAD^{tree} && git diff --binary HEAD && ${untracked}`);
  if (code === undefined) return undefined;
  const hash = createHash('sha256').update(code).digest('hex').slice(0, 16);
  // Not in node_modules, which `npm ci` deletes.
  const file = outputOf(
    `git rev-parse --git-path test-release/${hash}${isStrict ? '-strict' : ''}.json`,
  );
  if (file === undefined) return undefined;
  return {
    results: readResults(file),
    save: (result) => {
      // Another process may be running other steps.
      const results = readResults(file).set(result.name, result);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, JSON.stringify([...results.values()]));
    },
  };
}

function readResults(file: string): Map<string, StepResult> {
  const saved: StepResult[] = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : [];
  return new Map(saved.map((result) => [result.name, result]));
}

function outputOf(script: string): string | undefined {
  const options = { encoding: 'utf8', maxBuffer: Number.POSITIVE_INFINITY } as const;
  const { status, stdout } = spawnSync('sh', ['-c', script], options);
  return status === 0 ? stdout.trim() : undefined;
}
