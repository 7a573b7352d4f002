# shellcheck shell=bash
# Makes a guest of Debian's kernel and a few programs of this machine, which runs from memory.
# The caller sets `here`, `work`, `program`, `programs` (each as NAME:PACKAGE) and `modules`.
# shellcheck disable=SC2154
kept=$(readlink -f "$here/../..")/artifacts/guest-kernel
PATH=$PATH:/usr/sbin:/sbin
programs+=(bash:bash busybox:busybox-static ip:iproute2 nft:nftables modprobe:kmod)
modules+=(veth overlay crc32c_generic nf_conntrack_netlink nft_chain_nat nft_ct nft_nat nft_masq nft_numgen nft_fib_ipv4 nft_fib_ipv6
  nft_reject_ipv4 nft_reject_ipv6)
# With tmpfs, the kernel has too little room to unpack the files.
# shellcheck disable=SC2034
words="console=ttyS0 quiet panic=-1 rootfstype=ramfs mitigations=off norandmaps cryptomgr.notests"

say() { printf '== %s\n' "$*"; }
fail() { say "$*" && echo "0 passed, 1 failed, 0 skipped" && exit 1; }

install_programs() {
  local need missing=()
  for need in "${programs[@]}" qemu-system-x86_64:qemu-system-x86; do
    command -v "${need%:*}" >/dev/null || missing+=("${need#*:}")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  say "installing these packages of Debian: ${missing[*]}"
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
}

unpack_kernel() {
  local package
  package=$(apt-cache depends linux-image-cloud-amd64 | awk '$1 == "Depends:" { print $2 }')
  say "unpacking $package into $kept"
  (cd "$work" && apt-get -qq -o APT::Sandbox::User=root download "$package")
  dpkg -x "$work"/*.deb "$kept"
  [ -e "$kept/lib" ] || ln -s usr/lib "$kept/lib"
  depmod -b "$kept" "$(ls "$kept/lib/modules")"
  cp "$kept"/boot/vmlinuz-* "$kept/kernel"
}

# add FILE TO: copies a program or a library, with the libraries that it needs.
add() {
  install -D "$1" "$files/$2"
  { ldd "$1" 2>/dev/null || true; } | { grep -o '/[^ ]*' || true; } | xargs -r cp -L --parents -t "$files"
}

# pack SCRIPT: writes $work/initrd, whose guest runs the script.
pack() {
  local need version tls files=$work/files
  for need in "${programs[@]}"; do add "$(command -v "${need%:*}")" "bin/${need%:*}"; done
  tls=$(ldconfig -p | awk '/libssl.so.3 .*x86-64/ && !found++ { print $NF }')
  add "$tls" "$tls"
  [ -z "$program" ] || add "$program" bin/hive
  version=$(ls "$kept/lib/modules")
  modprobe -d "$kept" -S "$version" --show-depends -a "${modules[@]}" | awk '$1 == "insmod" { print $2 }' | sort -u |
    xargs install -D -t "$files/lib/modules/$version/kernel"
  cp "$kept/lib/modules/$version"/modules.{order,builtin,builtin.modinfo} "$files/lib/modules/$version"
  depmod -b "$files" "$version"
  install "$here/ramdisk-init" "$files/init"
  install "$1" "$files/bin/scene"
  (cd "$files" && find . | busybox cpio -o -H newc >"$work/initrd" 2>/dev/null)
}

# make_guest SCRIPT
make_guest() {
  mkdir -p "$kept"
  install_programs
  [ -f "$kept/kernel" ] || unpack_kernel
  pack "$1"
}

[ "$(id -u) $(uname -m)" = "0 x86_64" ] || fail "this needs root on Debian for x86-64"
