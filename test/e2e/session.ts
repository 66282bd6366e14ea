// The settings that `npm run e2e` passes to the scenarios, which run in separate processes.

import { must } from '../../src/kernel/assert.ts';

const VARIABLE = 'MATRIXKV_E2E_SESSION';

export interface Session {
  /** A socket where `kubectl proxy` answers for the API server. */
  readonly api: string;
  /** What clusters run. */
  readonly image: { readonly repository: string; readonly version: string };
  /** Whether the machines of the cluster are containers here, which can be stopped. */
  readonly ownsMachines: boolean;
  /** The directory for the diagnostics of a failed scenario. */
  readonly evidence: string;
}

/** For the environment of these processes. */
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

/** For tests that stop a machine, or a program on it. */
export function needsMachines(): { readonly skip?: string } {
  if (readSession().ownsMachines) return {};
  return { skip: 'The test cannot stop the Nodes of an external cluster' };
}
