// The names of the workloads. The command line needs them without loading the workloads.

/** Each of these workloads has its own checker. */
export const INVARIANT_NAMES = ['transfers', 'lock', 'mirror', 'counter', 'reads'] as const;
export type InvariantName = (typeof INVARIANT_NAMES)[number];

/** `register` is the workload of single keys, which is checked for linearizability. */
export const WORKLOAD_NAMES = ['register', ...INVARIANT_NAMES] as const;
export type WorkloadName = (typeof WORKLOAD_NAMES)[number];
