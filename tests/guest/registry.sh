# shellcheck shell=bash
# A registry outside the guest. `servers` has its process, and others that end with it.
: "${work:?}" "${outside:?}"
registry=$outside:5000
servers=()

start_registry() {
  echo "{version: 0.1, storage: {filesystem: {rootdirectory: $work/registry}}, http: {addr: '$registry'}}" >"$work/registry.yaml"
  docker-registry serve "$work/registry.yaml" >"$work/registry.log" 2>&1 &
  servers+=($!)
  eventually "the registry answers" curl -fsS "http://$registry/v2/"
}

stop_servers() {
  [ ${#servers[@]} -gt 0 ] || return 0
  kill "${servers[@]}" 2>/dev/null || true
  wait "${servers[@]}" || true
  servers=()
}
