// Tells a request that the API server has rejected, as for a missing permission, from one that a
// retry may complete. A status shows the former.

import { KubeError } from '../kube/kube-client.ts';

/** A strict server-side apply returns 500 for unknown fields. */
const STATUSES = [400, 403, 422, 500];

/** Returns the reason of a rejection, and throws any other error. */
export function rejectionOf(error: unknown): string {
  if (error instanceof KubeError && STATUSES.includes(error.status)) return error.message;
  throw error;
}
