# shellcheck shell=sh
# Functions for the scripts of the compared pods. After a change, record the kubelet's answers again.

variables() {
  env | grep -v '^KUBERNETES_\|^SHLVL=' | sort
}

names() {
  echo "hostname $(hostname) $(cat /etc/hostname)"
  grep -v 'ip6-\|^$' /etc/hosts
  grep -v '^options' /etc/resolv.conf | sort
  # A kubelet writes the options in random order.
  sed -n '/^options /s/ /\n/gp' /etc/resolv.conf | sort
}

rights() {
  id
  grep '^CapEff\|^NoNewPrivs\|^Umask' /proc/self/status
}

# Shows all that is mounted below /v.
files() {
  [ -d /v ] || return 0
  find -L /v -mindepth 1 -name '..*' -prune -o -exec stat -L -c '%n %a %u:%g %F' {} + | sort
  sed -n 's|^[^ ]* \(/v/[^ ]*\) [^ ]* \(r[ow]\).*|mount \1 \2|p' /proc/mounts | sort
}

contents() {
  [ -d /v ] || return 0
  find -L /v -name '..*' -prune -o -type f -exec grep -H '' {} + 2>&1 | sort
}

# Runs until SIGTERM, and then ends with the given code.
serve() {
  code=${1:-0}
  trap 'echo TERM >>/dev/termination-log; exit "$code"' TERM
  echo serving
  sleep 1000 &
  wait
}

# Succeeds only once for each pod and name. It needs a volume at /state.
first() {
  mkdir "/state/${1:-once}" 2>/dev/null
}
