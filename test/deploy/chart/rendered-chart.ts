// Renders the Helm chart without a cluster.

import { join } from 'node:path';
import { findProgram, runProgram } from '../../harness/programs.ts';

export const CHART = join(import.meta.dirname, '../../../deploy/helm/matrixkv-operator');
export const helm = findProgram('helm');

/** Returns the output of `helm template` with these options. */
export async function template(...options: readonly string[]): Promise<string> {
  const release = ['template', 'matrixkv-operator', CHART, '--namespace', 'matrixkv-system'];
  return await runProgram(helm, [...release, ...options]);
}
