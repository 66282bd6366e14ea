#!/usr/bin/env bash
# Uploads the output of `npm run release`. Needs skopeo, jq, helm, npm and gh.
# CONTRIBUTING.md describes the environment variables.
set -euo pipefail

fail() {
  echo "error: $1" >&2
  exit 1
}

[ $# = 2 ] || fail 'Usage: publish.sh FOLDER TAG'
: "${REGISTRY_USERNAME:?}" "${REGISTRY_PASSWORD:?}" "${GH_REPO:?}"
cd "$1"
tag=$2
version=${tag#v}
archive=matrixkv-$version.oci.tar
[ -f "$archive" ] || fail "$1 has no $archive: the tag must match the version in package.json"
sha256sum --check --quiet SHA256SUMS
mapfile -t files < <(awk '{print $2}' SHA256SUMS)
if [ -n "${NPM_REGISTRY:-}" ]; then
  source_url=https://github.com/$GH_REPO
  [[ $(tar -xzOf "matrixkv-$version.tgz" package/package.json) == *"\"git+$source_url.git\""* ]] ||
    fail "npm would reject the provenance: build the release with --source-url $source_url"
fi

# The chart and install.yaml refer to this name, so the image can go nowhere else.
image=$(tar -xOf "$archive" index.json | jq -er '.manifests[0].annotations["org.opencontainers.image.ref.name"]')
registry=${image%%/*}
if [[ $version == *-* ]]; then prerelease=true npm_tag=next; else prerelease=false npm_tag=latest; fi

# The logins end with this script.
login=$(mktemp -d)
trap 'rm -r "$login"' EXIT
export REGISTRY_AUTH_FILE=$login/auth.json HELM_REGISTRY_CONFIG=$login/helm.json
skopeo login --username "$REGISTRY_USERNAME" --password-stdin "$registry" <<<"$REGISTRY_PASSWORD"

# These steps can be repeated, so a failed run can be retried.
skopeo --insecure-policy copy --all --preserve-digests "oci-archive:$archive" "docker://$image"
if [ -n "${CHART_PATH:-}" ]; then
  helm registry login --username "$REGISTRY_USERNAME" --password-stdin "$registry" <<<"$REGISTRY_PASSWORD"
  helm push "matrixkv-operator-$version.tgz" "oci://$registry/$CHART_PATH"
fi
# GitHub can make a release immutable when it is published, so the files go to a draft first.
gh release view "$tag" >/dev/null 2>&1 ||
  gh release create "$tag" --draft --verify-tag --title "MatrixKV $version" \
    --notes "The image is \`$image\`. See CHANGELOG.md and docs/get-started/install.md."
# SHA256SUMS goes last, so a release that has this build's copy is complete.
if ! gh release download "$tag" --pattern SHA256SUMS --output - 2>/dev/null | cmp --silent - SHA256SUMS; then
  gh release upload "$tag" --clobber "${files[@]}"
  gh release upload "$tag" --clobber SHA256SUMS
fi
is_draft=$(gh release view "$tag" --json isDraft --jq .isDraft)
[ "$is_draft" = false ] || gh release edit "$tag" --draft=false --prerelease="$prerelease"
# npm accepts a version only once, so it comes last. It logs in with the workflow's OIDC token.
if [ -n "${NPM_REGISTRY:-}" ]; then
  npm publish "./matrixkv-$version.tgz" --registry "$NPM_REGISTRY" --tag "$npm_tag" --access public --provenance
fi
