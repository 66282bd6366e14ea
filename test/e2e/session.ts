// The settings that `npm run e2e` passes to the scenarios, which run in separate processes.

import { must } from '../../src/lib/kernel/assert.ts';

const VARIABLE = 'MATRIXKV_E2E_SESSION';

export interface Session {
  /** The socket on which `kubectl proxy` serves the Kubernetes API. */
  readonly api: string;
  /** The MatrixKV image under test. */
  readonly image: { readonly repository: string; readonly version: string };
  /** Whether the Nodes are local containers that tests can stop. */
  readonly ownsMachines: boolean;
  /** The directory for the diagnostics of a failed scenario. */
  readonly evidence: string;
  readonly enduranceMs: number;
}

/** Encodes the session as an environment variable for the scenario processes. */
export function sessionVariable(session: Session): Readonly<Record<string, string>> {
  return { [VARIABLE]: JSON.stringify(session) };
}

export function readSession(): Session {
  const text = must(
    process.env[VARIABLE],
    'Run scenarios with `npm run e2e`, which sets up the cluster',
  );
  return JSON.parse(text) as Session;
}

/** Skips a test that stops a Node or kills a process on it, unless the Nodes are local. */
export function needsMachines(): { readonly skip?: string } {
  if (readSession().ownsMachines) return {};
  return { skip: 'The test cannot stop the Nodes of an external cluster' };
}
