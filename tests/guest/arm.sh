# shellcheck shell=bash
# The scenes in the arm64 guest. The caller sets `root`, `work`, `program` (x86-64) and `arm_program`.
: "${root:?}" "${work:?}" "${program:?}" "${arm_program:?}" "${inside:?}" "${registry:?}"

# The guest installs the package, and joins as a drone.
need_node() {
  [ -z "${qemu:-}" ] || return 0
  local package
  # The guest would take long to decompress it.
  package=$(DPKG_DEB_COMPRESSOR_TYPE=none HIVE_BINARY=$arm_program "$root/packaging/make-deb" --arch arm64 "$work")
  start_outside
  say "booting the guest"
  switch_on
  guest 'cat >hive.deb && dpkg --install hive.deb' <"$package"
  eventually "the queen gives a token" hive token create
  guest "$(hive token create) --install"
  eventually "the guest is a ready node with the label arm64" is_ready guest arm64
  eventually "the other node is ready with the label amd64" is_ready neighbour amd64
}

is_ready() { hive get nodes --no-headers -l "kubernetes.io/arch=$2" | grep -E "^$1 +Ready "; }

scene_package() {
  need_node
  sed 's|^    spec:$|&\n      nodeSelector: {kubernetes.io/arch: arm64}|' "$root/examples/example-deployment.yaml" | hive apply -f -
  hive apply -f - <"$root/tests/guest/neighbour.yaml"
  eventually "the node port answers" curl -fsS -m 10 "http://$inside:30080"
  eventually "the pod on x86-64 reaches the Service on arm64" hive exec neighbour -- curl -fsS -m 20 http://web
  hive delete deployment web
  hive delete pod neighbour
}

# Makes Hive's image for both architectures, and serves both under one name.
publish_images() {
  local -x DOCKER_HOST=unix://$work/docker.sock
  local type=application/vnd.docker.distribution.manifest entries=() kind
  start_registry
  # With a /run of its own, the engine finds no containerd of the machine.
  unshare --mount sh -c 'mount -t tmpfs run /run && exec "$@"' - dockerd -H "$DOCKER_HOST" --data-root "$work/docker" \
    --storage-driver vfs --bridge none --iptables=false --ip-forward=false >"$work/docker.log" 2>&1 &
  servers+=($!)
  eventually "the engine answers" docker version
  HIVE_BINARY=$program "$root/packaging/make-image" hive:amd64
  HIVE_BINARY=$arm_program "$root/packaging/make-image" --arch arm64 hive:arm64
  for kind in amd64 arm64; do
    [ "$(docker image inspect --format '{{.Architecture}}' hive:$kind)" = $kind ] || fail "the image for $kind is not marked so"
    docker save hive:$kind >"$work/$kind.tar"
    skopeo copy --quiet --dest-tls-verify=false --digestfile "$work/digest" "docker-archive:$work/$kind.tar" "docker://$registry/hive:$kind"
    entries+=("{\"mediaType\": \"$type.v2+json\", \"digest\": \"$(cat "$work/digest")\",
      \"size\": $(skopeo inspect --raw --tls-verify=false "docker://$registry/hive:$kind" | wc -c),
      \"platform\": {\"os\": \"linux\", \"architecture\": \"$kind\"}}")
  done
  curl -fsS -X PUT -H "Content-Type: $type.list.v2+json" "http://$registry/v2/hive/manifests/both" \
    -d "{\"schemaVersion\": 2, \"mediaType\": \"$type.list.v2+json\", \"manifests\": [${entries[0]}, ${entries[1]}]}"
}

# stores_key ARCHITECTURE : the Hive in the pod of this architecture serves a write and a read.
stores_key() {
  hive describe pod "on-$1"
  hive exec "on-$1" -- /usr/bin/hive kv put greeting "$1" && hive exec "on-$1" -- /usr/bin/hive kv get greeting | grep -x "$1"
}

scene_image() {
  local kind
  publish_images
  need_node
  hive config set registryMirrors "$registry=http://$registry"
  for kind in arm64 amd64; do
    sed "s/ARCHITECTURE/$kind/; s/REGISTRY/$registry/" "$root/tests/guest/either.yaml" | hive apply -f -
    eventually "the pod on $kind stores a key" stores_key $kind
  done
  # shellcheck disable=SC2016 # the guest expands this
  guest 'for status in $(grep -lE "^Uid:\s+1000\s" /proc/[0-9]*/status); do grep -E "^Seccomp:\s+2" $status && exit; done; exit 1' ||
    fail "the pod on arm64 has no filter of system calls"
  hive delete pod on-arm64 on-amd64
  stop_servers
}
