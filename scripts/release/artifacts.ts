// The files of a release.

import manifest from '../../package.json' with { type: 'json' };

export const VERSION: string = manifest.version;

/** npm and Helm choose the names of their own files. */
export const ARTIFACTS = {
  package: `matrixkv-${VERSION}.tgz`,
  image: `matrixkv-${VERSION}.oci.tar`,
  sbom: `matrixkv-${VERSION}.spdx.json`,
  chart: `matrixkv-operator-${VERSION}.tgz`,
  manifest: 'install.yaml',
  manual: `matrixkv-manual-${VERSION}.tar.gz`,
} as const;

export const CHECKSUMS = 'SHA256SUMS';
