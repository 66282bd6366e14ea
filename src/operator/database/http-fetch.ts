// Sends HTTP requests to the pods of a cluster. The timeout includes reading the body.

import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { type ConnectionOptions, checkServerIdentity } from 'node:tls';
import type { Clock } from '../../lib/kernel/clock.ts';
import { checkNodeIdentity } from '../../lib/tls/identity.ts';
import { readText } from '../kube/http-exchange.ts';
import { startTimeout } from '../kube/timeout.ts';
import type { Fetch } from './database-client.ts';
import type { NodeTls } from './database-view.ts';

export function httpFetch(clock: Clock): Fetch {
  return async (url, { method, body, timeoutMs, lengthMax, tls }) => {
    using limit = startTimeout(clock, timeoutMs);
    const headers = body === undefined ? {} : { 'content-type': 'application/json' };
    const options = { method, headers, signal: limit.signal, ...(tls && tlsOptions(tls)) };
    const request = tls === undefined ? httpRequest : httpsRequest;
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        request(url, options, resolve).on('error', reject).end(body);
      });
      return { status: response.statusCode ?? 0, text: await readText(response, lengthMax) };
    } catch (error) {
      throw limit.signal.aborted ? limit.signal.reason : error;
    }
  };
}

function tlsOptions({
  secureContext,
  clusterId,
  host,
}: NodeTls): RequestOptions & ConnectionOptions {
  return {
    secureContext,
    // A pooled connection could have been verified with other credentials, or for another cluster.
    agent: false,
    // The operator dials pod IPs, so the URI identifies the node, as it does between nodes.
    checkServerIdentity: (_address, certificate) => {
      const check = checkNodeIdentity({ subjectAltName: certificate.subjectaltname }, clusterId);
      if (check.type !== 'node') return new Error(check.reason);
      return host === undefined ? undefined : checkServerIdentity(host, certificate);
    },
  };
}
