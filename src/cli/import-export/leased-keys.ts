// Export and import skip leased keys, which would become permanent without their lease.

import { counted } from '../../lib/kernel/quantity.ts';

export function describeSkippedLeased(count: number): string {
  return `Skipped ${counted(count, 'leased key')}, because a file cannot hold a lease`;
}
