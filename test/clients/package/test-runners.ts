// Installs test runners, and libraries for the adapters, as in a user's project. They have their
// own lock file, because 700 more packages would slow down every `npm ci` and every installation
// from a Git URL.

import { cp } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { mustRun } from '../../chaos/tools.ts';

const MANIFESTS = fileURLToPath(new URL('runners', import.meta.url));

/** Creates a CommonJS project with the test runners in a new directory. */
export async function installTestRunners(project: string): Promise<void> {
  await cp(MANIFESTS, project, { recursive: true });
  const options = ['--prefix', project, '--include=dev', '--prefer-offline', '--ignore-scripts'];
  await mustRun(['npm', 'ci', ...options, '--no-audit', '--no-fund']);
}
