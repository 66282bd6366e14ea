import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeMountOf } from './persistent-volume.ts';

const ID = 'ab'.repeat(32);
const ROOT = '900 800 0:90 / / ro,relatime master:1 - overlay overlay rw,lowerdir=/a';

type Mount = readonly [source: string, point: string, type?: string];

function mountinfo(...mounts: Mount[]): string {
  const lines = mounts.map(
    ([source, point, type = 'ext4']) => `901 900 254:0 ${source} ${point} rw - ${type} /dev/vda rw`,
  );
  return [ROOT, ...lines, ''].join('\n');
}

const CASES = [
  ['/', 'ext4', ''],
  ['/var/local-path-provisioner/pvc-1_kv_data-demo-data-0', 'ext4', ''],
  [`/var/lib/docker/volumes/${ID}/_data/local-path-provisioner/pvc-1`, 'ext4', ''],
  ['/hostpath-provisioner/kv/data-demo-data-0', 'tmpfs', ''],
  ['/', 'tmpfs', 'a volume in memory'],
  ['/var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/a', 'xfs', 'an emptyDir volume'],
  [`/containerd/io.containerd.grpc.v1.cri/containers/${ID}/volumes/${ID}`, 'ext4', 'VOLUME'],
  [`/containers/storage/overlay-containers/${ID}/userdata/volumes/data`, 'xfs', 'VOLUME'],
  [`/var/lib/docker/volumes/${ID}/_data`, 'ext4', 'VOLUME'],
] as const;

for (const [source, type, expected] of CASES) {
  test(`a mount of ${source.replaceAll(ID, 'ID')} (${type}) is ${expected || 'persistent'}`, () => {
    const found = describeMountOf('/data/matrixkv', mountinfo([source, '/data', type]));
    assert.equal(found, expected.replace('VOLUME', "the image's VOLUME"));
  });
}

test('the deepest mount that contains the path decides', () => {
  const volume = ['/', '/data'] as const;
  const describe = (...mounts: Mount[]) => describeMountOf('/data/matrixkv', mountinfo(...mounts));
  assert.equal(describe(['/', '/dat'], ['/', '/data/matrix']), 'the root file system');
  assert.equal(describe(['/', '/data/matrixkv', 'tmpfs'], volume), 'a volume in memory');
  assert.equal(describe(['/', '/data', 'tmpfs'], volume), '');
});
