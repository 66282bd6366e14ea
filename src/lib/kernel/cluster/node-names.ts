// Parses node names and peer addresses. Both are compared as strings, so a node's command line and
// a request to add that node must normalize them in the same way.

import { type HostPort, parseHostPort } from '../quantity.ts';

export const NODE_NAME: RegExp = /^[a-z0-9](?:[a-z0-9.-]{0,61}[a-z0-9])?$/i;

/** Drops the final dot of a fully qualified name, as in `a.b.svc.cluster.local.:9080`. */
export function readHostPort(text: string): HostPort | undefined {
  return parseHostPort(text.replace(/(?<=[^.])\.(?=:\d+$)/, ''));
}
