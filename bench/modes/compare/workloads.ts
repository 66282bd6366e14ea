// The benchmark grid. A cell is one combination of workload, value size and client count.

import type { Workload } from '../../load/load-plan.ts';

const POINT = { operation: 'point', getShare: 0, isZipfian: false, size: 1 } as const;

export const WORKLOADS = {
  put: POINT,
  get: { ...POINT, getShare: 1 },
  'mixed-95': { ...POINT, getShare: 0.95, isZipfian: true },
  'mixed-50': { ...POINT, getShare: 0.5, isZipfian: true },
  scan: { ...POINT, operation: 'scan', size: 100 },
  batch: { ...POINT, operation: 'batch', size: 16 },
  update: { ...POINT, operation: 'update' },
  list: { ...POINT, operation: 'list', size: 500 },
} as const satisfies Readonly<Record<string, Workload>>;

export type WorkloadName = keyof typeof WORKLOADS;

/** Only etcd's API has them. */
export const KUBERNETES_WORKLOADS: readonly WorkloadName[] = ['update', 'list'];

export function isWorkload(name: string): name is WorkloadName {
  return Object.hasOwn(WORKLOADS, name);
}

export interface Grid {
  readonly workloads: readonly WorkloadName[];
  readonly valueBytes: readonly number[];
  readonly clients: readonly number[];
}

export interface Cell {
  readonly workload: WorkloadName;
  readonly valueBytes: number;
  readonly clients: number;
}

/** Returns the cells in table order, grouped by value size. */
export function cellsOf({ workloads, valueBytes, clients }: Grid): readonly Cell[] {
  return valueBytes.flatMap((bytes) =>
    workloads.flatMap((workload) =>
      clients.map((count) => ({ workload, valueBytes: bytes, clients: count })),
    ),
  );
}
