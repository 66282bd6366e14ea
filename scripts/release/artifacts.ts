// The files of a release.

import manifest from '../../package.json' with { type: 'json' };

export const VERSION: string = manifest.version;

/** npm and Helm choose the names of their own files. */
export const ARTIFACTS = {
  package: `matrixkv-${VERSION}.tgz`,
  image: `matrixkv-${VERSION}.oci.tar`,
  sbom: `matrixkv-${VERSION}.spdx.json`,
  arm64Sbom: `matrixkv-${VERSION}.arm64.spdx.json`,
  chart: `matrixkv-operator-${VERSION}.tgz`,
  manifest: 'install.yaml',
  manual: `matrixkv-manual-${VERSION}.tar.gz`,
} as const;

/** The image's architectures, with the names that OCI and Debian use. */
export const ARCHITECTURES = ['amd64', 'arm64'] as const;
export type Architecture = (typeof ARCHITECTURES)[number];

export const SBOMS: Readonly<Record<Architecture, string>> = {
  amd64: ARTIFACTS.sbom,
  arm64: ARTIFACTS.arm64Sbom,
};

export const CHECKSUMS = 'SHA256SUMS';
