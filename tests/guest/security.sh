# shellcheck shell=bash
# The scenes in the small guest, each with a new disk and one security module.
: "${here:?}" "${root:?}" "${work:?}" "${program:?}" "${small_image:?}" "${inside:?}" "${registry:?}"

scene_apparmor() {
  local package
  # The guest would take long to decompress it.
  package=$(DPKG_DEB_COMPRESSOR_TYPE=none HIVE_BINARY=$program "$root/packaging/make-deb" "$work")
  has_own_clock=yes replace_machine "$small_image" ""
  forbid_servers
  guest "cat >hive.deb && dpkg --install hive.deb && hive install --address $inside" <"$package"
  start_workload
  must_have_default_profile
  must_take_signals
  in_pod nginx cat /sys/fs/cgroup/memory.max | grep -x 134217728 || fail "the pod's memory limit is not that of its control group"
  install_nftables
  reboot_machine
  must_serve
  must_have_pod_network
  must_have_default_profile
  must_satisfy_doctor
  guest "! journalctl -b -o cat | grep 'apparmor=\"DENIED\"'" || fail "AppArmor has denied the above"
}

scene_selinux() {
  has_own_clock=yes replace_machine "$small_image" "security=selinux cgroup_disable=memory"
  [ "$(guest getenforce)" = Enforcing ] || fail "SELinux does not enforce"
  install_nftables
  copy_program "$program"
  guest ./hive install --address "$inside"
  start_workload
  must_take_signals
  eventually "an event names the memory limit" prints 'NotEnforced.*cgroup_enable=memory' client describe pod nginx-0
  reboot_machine
  must_serve
  must_have_pod_network
  must_satisfy_doctor
  grep -q cgroup_enable=memory "$work/doctor" || fail "hive doctor does not name the memory controller"
}

install_nftables() { guest 'dpkg --install lib*.deb nftables_*.deb >/dev/null'; }

# The client runs outside, because each start of it takes seconds from an emulated guest.
client() { "$program" --kubeconfig "$work/kubeconfig" "$@"; }

# in_pod NAME COMMAND...
in_pod() { client exec "$1-0" -- "${@:2}"; }

# prints PATTERN COMMAND...
prints() {
  local output
  output=$("${@:2}") && echo "$output" && grep -qw "$1" <<<"$output"
}

start_workload() {
  # shellcheck disable=SC2034 # eventually reads it
  local name pause=5
  start_registry
  for name in nginx redis; do
    skopeo copy --quiet --dest-tls-verify=false "tarball:$small_image/$name.tar" "docker://$registry/$name:1"
  done
  guest cat /var/lib/hive/kubeconfig >"$work/kubeconfig"
  eventually "the node is ready" prints Ready client get nodes
  eventually "the registry is set" client config set registryMirrors "$registry=http://$registry"
  eventually "the workload is applied" client apply -f "$here/servers.yaml"
  eventually "nginx's volume takes a page" in_pod nginx sh -c 'echo honey >/data/index.html'
  eventually "Redis takes a key" prints OK in_pod redis redis-cli set jar honey
  stop_servers
  must_serve
  guest "journalctl -b -o cat -u 'hive-drone@*' | grep 'crun isolates containers'" || fail "the drone has not chosen crun"
}

must_serve() {
  # shellcheck disable=SC2034 # eventually reads it
  local pause=5
  eventually "the Ingress serves the page" prints honey curl -fsS -m 20 -H 'Host: site.example' "http://$inside"
  eventually "Redis has the key" prints honey in_pod redis redis-cli get jar
  eventually "the node is ready" prints Ready client get nodes
}

must_have_pod_network() {
  in_pod redis hostname -i | grep '^10\.42\.' || fail "the pod has no address of the pod network"
  eventually "a pod reaches the Service by its name" prints honey in_pod redis wget -q -T 20 -O - http://nginx:8080
}

# The disk's speed depends on what else the outer machine does.
must_satisfy_doctor() {
  guest "hive doctor || true" | tee "$work/doctor"
  grep -q '^ok .*crun isolates containers' "$work/doctor" || fail "the trial pod of hive doctor has not run"
  ! grep '^BAD' "$work/doctor" | grep -v 'disk speed' || fail "hive doctor finds the above"
}

# From a command to the first process of its container, and from the drone.
must_take_signals() {
  in_pod nginx nginx -s reload
  eventually "nginx has got SIGHUP" prints SIGHUP client logs nginx-0
  in_pod redis kill -HUP 1
  client delete pod redis-0
  eventually "Redis has saved the key at SIGTERM" prints honey in_pod redis redis-cli get jar
}

# Profiles of the machine that allow nothing, for paths that the images have too.
forbid_servers() {
  guest "echo 'profile servers /usr/{sbin/nginx,bin/redis-*} {}' >/etc/apparmor.d/servers && apparmor_parser /etc/apparmor.d/servers"
  guest 'cp /usr/bin/true /usr/sbin/nginx && ! /usr/sbin/nginx 2>/dev/null' || fail "the machine's profile has no effect"
}

must_have_default_profile() {
  local name profiles
  for name in nginx redis; do
    profiles=$(in_pod $name cat /proc/1/attr/current /proc/self/attr/current | sort -u)
    [ "$profiles" = "hive-default (enforce)" ] || fail "the processes of $name have these profiles: $profiles"
  done
}
