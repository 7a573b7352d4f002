# shellcheck shell=bash
# Hive in the guest: installs it with an application, and checks both. The caller sets `here`, `work` and `program`.
: "${here:?}" "${work:?}" "${program:?}" "${inside:?}" "${outside:?}"
installed=
neighbour=

copy_program() { guest 'rm -f hive; cat >hive; chmod +x hive' <"$1"; }

# install_cluster PROGRAM ADDRESS : a new cluster with the application, in place of the present one.
install_cluster() {
  [ -z "$installed" ] || guest hive uninstall --purge
  installed=
  copy_program "$1"
  guest ./hive install --address "$2"
  installed="$1 $2"
  start_application
}

start_application() {
  guest hive apply -f - <"$here/../../examples/example-deployment.yaml"
  guest hive apply -f - <"$here/application.yaml"
  : >"$work/acknowledged"
  must_be_well
  write_rows 1
}

# install_and_cut OPTION... : cuts the power right after an installation. Its files must stay, and its queen must start by itself.
install_and_cut() {
  local sums
  delay_writeback
  sums=$(guest "./hive install $* >&2 && sha256sum /etc/hive/cluster.json /var/lib/hive/pki/ca.* /var/lib/hive/pki/secrets.keys \
    /etc/systemd/system/multi-user.target.wants/hive-*")
  cut_power
  switch_on
  guest cmp hive /usr/local/bin/hive || fail "the power cut has damaged the program"
  guest sha256sum --check --quiet <<<"$sums" || fail "the power cut has changed the files above"
  eventually "hive status succeeds" guest hive status
}

need_cluster() { [ "$installed" = "$program $inside" ] || install_cluster "$program" "$inside"; }

# write_rows COUNT : writes each row to the store and to the volume, and notes it when both have acknowledged it. A write may time out
# in a slow guest.
write_rows() {
  guest "left=$1; for i in \$(seq $(($1 + 10))); do
    row=row-$RANDOM-\$i
    hive kv put \$row x >/dev/null && hive exec ledger-0 -- sh -c \"echo \$row >>/data/rows && sync /data/rows /data\" || continue
    echo \$row
    [ \$((left -= 1)) -gt 0 ] || exit 0
  done; exit 1" >>"$work/acknowledged"
}

# has_rows COMMAND : the command's output in the guest has every acknowledged row.
has_rows() { guest "$1" >"$work/rows" && ! grep -vxFf "$work/rows" "$work/acknowledged"; }

are_pods_ready() { guest hive get pods | tee /dev/stderr | awk 'NR > 1 && $2 == "1/1" { ready++ } END { exit ready < 5 || ready < NR - 1 }'; }

must_be_well() {
  eventually "hive status succeeds" guest hive status
  eventually "all pods are ready" are_pods_ready
  eventually "the node port answers" curl -fsS -m 10 "http://$inside:30080"
  eventually "a pod reaches the Service by its name" guest hive exec ledger-0 -- curl -fsS -m 20 http://web
  # 28 is curl's time-out. Any other failure does not show that the policy holds.
  guest hive exec ledger-0 -- sh -c "'getent hosts closed >/dev/null && { curl -s -m 5 http://closed; [ \$? = 28 ]; }'" ||
    fail "the network policy does not close its pod"
  [ -s "$work/acknowledged" ] || return 0
  has_rows "hive kv get row- --prefix --keys-only" || fail "the store has lost the rows above"
  has_rows "hive exec ledger-0 -- cat /data/rows" || fail "the volume has lost the rows above"
}

# The processes of all pods. The list changes if a container is restarted.
pod_processes() { guest "pgrep -f 'sample-we[b]|^[^ ]*sleep infinit[y]' | sort -n | xargs"; }
web_processes() { guest "pgrep -f 'sample-we[b]' | sort -n | xargs"; }

# join_neighbour : a second node outside the guest, with one pod.
join_neighbour() {
  local line
  read -r -a line <<<"$(guest hive token create)"
  # Its pods end with its namespace of processes.
  unshare --mount --pid --fork --kill-child --mount-proc \
    "$program" "${line[@]:1}" --name neighbour --data "$work/neighbour" --runtime process >>"$work/neighbour.log" 2>&1 &
  neighbour=$!
  guest hive apply -f - <"$here/neighbour.yaml"
}

hive() { "$program" --profile "$work/neighbour/client.json" "$@"; }

# A queen and a drone for x86-64, outside the guest. Their pods end with their namespace of processes.
start_outside() {
  mkdir "$work/neighbour"
  cat >"$work/neighbour/cluster.json" <<CLUSTER
{"name": "mixed", "data": ".", "queens": [{"name": "queen", "peer": "$outside:2380", "etcd": "$outside:2379", "api": "$outside:6443"}],
 "drones": [{"name": "neighbour", "listen": "$outside:10250", "runtime": "process"}]}
CLUSTER
  unshare --mount --pid --fork --kill-child --mount-proc --wd "$work/neighbour" "$program" up >"$work/neighbour.log" 2>&1 &
  neighbour=$!
}

must_reach_from_neighbour() {
  eventually "the neighbour's pod reaches the Service in the guest" guest hive exec neighbour -- curl -fsS -m 20 http://web
}

remove_neighbour() {
  guest hive delete pod neighbour
  guest hive node remove neighbour
  stop_neighbour
}

stop_neighbour() {
  [ -n "$neighbour" ] || return 0
  kill -KILL "$neighbour" 2>/dev/null || true
  wait "$neighbour" 2>/dev/null || true
  neighbour=
  rm -rf --one-file-system "$work/neighbour"
}
