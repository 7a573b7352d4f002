# shellcheck shell=bash
# Orderly ends of the guest. In the arguments below, HIVE... is the command that reaches the cluster.
: "${here:?}" "${program:?}"

# prints PATTERN COMMAND...
prints() { "${@:2}" | grep -E "$1"; }

# start_job HIVE...
start_job() {
  "$@" apply -f - <"$here/job.yaml"
  eventually "the Job's pod runs" prints '^long-.* Running' "$@" get pods
  job_pod=$("$@" get pods | awk '/^long-/ { print $1 }')
  eventually "the Job works" prints working "$@" logs "$job_pod"
}

# must_have_disrupted_job HIVE... : also deletes the Job.
must_have_disrupted_job() {
  eventually "the Job's pod has failed" prints 'phase: Failed' "$@" get pod "$job_pod" -o yaml
  prints DisruptionTarget "$@" get pod "$job_pod" -o yaml || fail "the Job's pod has no DisruptionTarget"
  ! prints 'succeeded: 1' "$@" get job long -o yaml || fail "the Job counts its stopped pod as done"
  "$@" delete job long
}

stop_and_cut() {
  guest systemctl stop hive-drone@drone-1
  cut_power
}

# Returns when the pod no longer serves. A slow guest takes long to get there.
power_off() {
  guest systemctl poweroff || true
  hang_up
  eventually "the node is not ready" prints NotReady hive get node drone-1
}

# A slow guest can miss its session while it boots. The pod then moves outside, and must come back.
is_solo_in_guest() {
  local moved
  if moved=$(prints '^solo-.* Running .* neighbour' hive get pods -o wide); then hive delete pod "${moved%% *}"; fi
  prints '^solo-.* 1/1 +Running .* drone-1' hive get pods -o wide
}

# measure_gap COMMAND : sets `gap` to the seconds from the command's end until the guest's pod is replaced.
measure_gap() {
  eventually "the guest is ready" prints ' Ready' hive get node drone-1
  hive apply -f "$here/solo.yaml"
  eventually "the pod runs in the guest" is_solo_in_guest
  "$1"
  local begin=$SECONDS
  eventually "the pod runs outside" prints '^solo-.* 1/1 +Running .* neighbour' hive get pods -o wide
  gap=$((SECONDS - begin))
  echo "$1: replaced after $gap s"
  hive delete deployment solo
}

has_ended() { ! kill -0 "$1"; }

scene_poweroff() {
  local line limit
  [ -z "$installed" ] || guest hive uninstall --purge
  installed=
  start_outside
  eventually "the node outside is ready" prints ' Ready' hive get node neighbour
  copy_program "$program"
  line=$(hive token create)
  guest "./hive ${line#* } --name drone-1 --install && sync"

  measure_gap cut_power
  limit=$((gap + 10))
  switch_on
  measure_gap stop_and_cut
  [ "$gap" -le $limit ] || fail "a stopped drone costs more than $limit s"
  switch_on
  start_job hive
  measure_gap power_off
  [ "$gap" -le $limit ] || fail "a shutdown costs more than $limit s"
  must_have_disrupted_job hive

  eventually "the guest is off" has_ended "${qemu:?}"
  cut_power
  switch_on
  guest hive uninstall --purge
  stop_neighbour
}
