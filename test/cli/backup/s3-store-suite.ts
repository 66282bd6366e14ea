// The S3 store against SeaweedFS.

import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import type { S3Settings } from '../../../src/lib/backup/stores/s3-settings.ts';
import { type S3Limits, S3Store } from '../../../src/lib/backup/stores/s3-store.ts';
import { describeObjectStore } from '../../../src/lib/backup/testing/object-store-suite.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SystemRandom } from '../../../src/lib/kernel/random.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { describeOverlaps } from './overlap-suite.ts';
import { READER, type Seaweed, WRITER } from './seaweed.ts';

/** The server's certificate is from the authority `ca`, for 127.0.0.1 only. */
export function describeS3Store(server: () => Seaweed, ca: string): void {
  let locations = 0;
  const open = (changes: Partial<S3Settings>, limits: Partial<S3Limits> = {}): Promise<S3Store> => {
    locations += 1;
    const settings = { ...server().settings(`störe ${locations}+&%/`), ...changes };
    const ports = { clock: new SystemClock(), random: new SystemRandom() };
    return S3Store.open({ settings, limits, ...ports });
  };

  describeObjectStore('S3Store over HTTPS, with small pages', () =>
    open({ endpoint: server().httpsEndpoint, trust: { ca } }, { pageObjectsMax: 2 }),
  );

  describeOverlaps('S3', () => open({}));

  describe('a bucket with Object Lock', () => {
    const bucket = 'locked';
    before(() => server().createLockedBucket(bucket));
    describeObjectStore('S3Store', () => open({ bucket }));
  });

  describe('S3Store with wrong settings', () => {
    test('open() names the remedy', async () => {
      const { endpoint, httpsEndpoint } = server();
      const cases: [Partial<S3Settings>, RegExp][] = [
        [{ bucket: 'missing' }, /the bucket missing does not exist/],
        [{ credentials: { ...WRITER, accessKeyId: 'nobody' } }, /Check AWS_ACCESS_KEY_ID/],
        [{ credentials: { ...WRITER, secretAccessKey: 'wrong' } }, /Check AWS_SECRET_ACCESS_KEY/],
        [{ endpoint: `http://127.0.0.1:${await findFreePorts(1)}` }, /ECONNREFUSED.*--s3-endpoint/],
        [{ endpoint: httpsEndpoint }, /Set AWS_CA_BUNDLE/],
        [
          { endpoint: httpsEndpoint.replace('127.0.0.1', 'localhost'), trust: { ca } },
          /Use a host name/,
        ],
        [{ endpoint: endpoint.replace('http', 'https') }, /start the endpoint with http:/],
        [{ endpoint: httpsEndpoint.replace('https', 'http') }, /HTTP 400.*--s3-endpoint/],
      ];
      for (const [changes, text] of cases) {
        await assert.rejects(open(changes, { openRetryMs: 0 }), { text });
      }
    });

    test('put() names the permission that it lacks', async (t) => {
      const store = await open({ credentials: READER });
      t.after(() => store.close());
      await assert.rejects(store.put('a/b', new Uint8Array(2 ** 22)), /allow s3:PutObject/);
    });
  });
}
