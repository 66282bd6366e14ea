#!/bin/bash
# node-image.sh [programs]: builds the kind node image $IMAGE, and the programs kind, kubectl, helm and kstatus, without pulling
# anything. With `programs` only the latter, and what the image is made of. Needs root, Go, Docker, jq and debootstrap.
# What is built lies in $WORK and is built again only where it is missing. $MIRROR: another Debian mirror than debootstrap's.
set -euo pipefail
HERE=$(cd "$(dirname "$0")" && pwd) V=v1.34.4 KIND_V=v0.33.0 HELM_V=v4.3.2
WORK=${WORK:-/var/tmp/kind-node}
mkdir -p "$WORK/bin"
# The same for each program: what they share is then compiled once.
export CGO_ENABLED=0 GOBIN=$WORK/bin GOFLAGS='-trimpath -buildvcs=false'
step() { echo "$(date +%T) $*"; }

build() { # build NAME LINKER-FLAGS: a program whose source lies beside this file
  [ -x "$WORK/bin/$1" ] || { step "building $1"; (cd "$HERE/$1" && go build -o "$WORK/bin/$1" -ldflags "-s -w $2" .); }
}
install_program() { # install_program PACKAGE@VERSION
  local name=${1%@*}; name=${name##*/}
  [ -x "$WORK/bin/$name" ] || { step "building $name"; go install -ldflags '-s -w' "$1"; }
}
P=k8s.io/component-base/version
build kube "-X $P.gitVersion=$V -X $P.gitMajor=1 -X $P.gitMinor=34 -X $P.gitTreeState=clean"
ln -sf kube "$WORK/bin/kubectl"
build coredns ''
[ -x "$WORK/bin/kstatus" ] || { step 'building kstatus'; go build -C "$HERE/../../deploy/operator/kstatus" -o "$WORK/bin/kstatus" -ldflags '-s -w' .; }
install_program github.com/rancher/local-path-provisioner@v0.0.30
install_program "sigs.k8s.io/kind@$KIND_V"
install_program "helm.sh/helm/v4/cmd/helm@$HELM_V"
if [ "${1:-}" = programs ]; then exit; fi
: "${IMAGE:?set it to the name of the image, or run npm run e2e -- --prepare}"

if [ ! -d "$WORK/rootfs" ]; then
  step 'gathering Debian packages for the node'
  rm -rf "$WORK/rootfs.new"
  debootstrap --variant=minbase --include=systemd,conntrack,iptables,nftables,iproute2,ethtool,kmod,procps,jq,ca-certificates,containerd,runc,containernetworking-plugins,busybox-static,socat,netbase bookworm "$WORK/rootfs.new" ${MIRROR:-} >/dev/null
  (cd "$WORK/rootfs.new" && rm -rf var/cache/apt/archives/*.deb var/lib/apt/lists/*_* usr/share/{doc,man,locale}/* var/log/*.log)
  mv "$WORK/rootfs.new" "$WORK/rootfs"
fi
docker image inspect localhost/node-os:bookworm >/dev/null 2>&1 ||
  tar -C "$WORK/rootfs" --numeric-owner --one-file-system -c . | docker import - localhost/node-os:bookworm >/dev/null

step 'building the base of the node image'
KIND=$(go mod download -json "sigs.k8s.io/kind@$KIND_V" | jq -r .Dir)
C=$WORK/context; rm -rf "$C"; mkdir -p "$C/files"
cp -r "$KIND"/images/base/files/. "$C/files/"; chmod -R u+w "$C/files"; mkdir -p "$C/files/kind/manifests"
manifest() { # kind's own manifest, out of its source, with our images in place of its own
  awk -v c="$2" '$0 ~ "^const "c" = `"{on=1;next} on&&/^`/{exit} on' "$KIND/pkg/build/nodeimage/$1" |
    sed -e 's#` + kindnetdImage + `#localhost/kindnet:1#' -e 's#` + storageProvisionerImage + `#localhost/local-path-provisioner:1#' -e 's#` + storageHelperImage + `#localhost/local-path-helper:1#'
}
manifest const_cni.go defaultCNIManifest > "$C/files/kind/manifests/default-cni.yaml"
manifest const_storage.go defaultStorageManifest > "$C/files/kind/manifests/default-storage.yaml"
printf %s "$V" > "$C/files/kind/version"; cp "$WORK/bin/kube" "$C/kube"
DOCKER_BUILDKIT=0 docker build -q -t localhost/kind-node-base:1 -f "$HERE/Dockerfile" "$C" 2>/dev/null

step 'putting the images of Kubernetes into it'
"$HERE/images.sh" "$WORK/rootfs" "$WORK/bin/kube" "$WORK/bin/coredns" "$WORK/bin/local-path-provisioner" "$WORK/images.tar"
# As `kind build node-image` does: containerd runs in a container of the base; --no-unpack needs no mounts.
ID=$(docker run -d --security-opt seccomp=unconfined --entrypoint sleep localhost/kind-node-base:1 infinity)
trap 'docker rm -fv "$ID" >/dev/null' EXIT
docker exec -d "$ID" sh -c 'containerd >/dev/null 2>&1'
for _ in $(seq 50); do docker exec "$ID" ctr version >/dev/null 2>&1 && break; sleep 0.2; done
docker exec -i "$ID" ctr -n k8s.io images import --label=io.cri-containerd.pinned=pinned --all-platforms --no-unpack --digests - < "$WORK/images.tar" >/dev/null
docker exec "$ID" sh -c 'kill $(pidof containerd); while pidof containerd >/dev/null; do sleep 0.1; done'
docker commit --change 'ENTRYPOINT ["/usr/local/bin/entrypoint","/sbin/init"]' "$ID" "$IMAGE" >/dev/null
rm -rf "$C" "$WORK/images.tar"
step "done: $IMAGE"
