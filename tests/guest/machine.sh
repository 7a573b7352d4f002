# shellcheck shell=bash
# The guest: starts, stops and commands it. The caller sets `architecture`, `image` and `work`, and runs in a network
# namespace of its own.
: "${architecture:?}" "${image:?}" "${work:?}"
outside=10.78.0.1 inside=10.78.0.2
qemu='' kernel_words=''

# Without hardware virtualization, a boot takes minutes.
patience=900

# eventually WHAT COMMAND... : repeats the command until it succeeds. At the deadline it fails, with the last output.
eventually() {
  local what=$1 deadline=$((SECONDS + patience))
  until "${@:2}" >"$work/last" 2>&1; do
    if [ $SECONDS -ge $deadline ]; then
      cat "$work/last"
      fail "not within $patience s: $what"
    fi
    sleep "${pause:-1}"
  done
}

# guest COMMAND : runs a line of shell in the guest.
guest() {
  ssh -F none -i "$image/key" -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=error \
    -o ConnectTimeout=20 -o ServerAliveInterval=10 -o ServerAliveCountMax=6 \
    -o ControlMaster=auto -o ControlPath="$work/ssh" -o ControlPersist=600 "root@$inside" "$@"
}

hang_up() { ssh -F none -o ControlPath="$work/ssh" -O exit "root@$inside" 2>/dev/null || true; }

create_network() {
  ip link set lo up
  ip tuntap add tap0 mode tap
  ip address add $outside/24 dev tap0
  ip link set tap0 up
}

create_disk() { qemu-img create -q -f qcow2 -F raw -b "$image/disk" "$work/disk"; }

# become_qemu DRIVE KERNEL_WORDS QEMU_WORDS... : replaces this shell by the guest.
become_qemu() {
  local machine boot
  if [ "$architecture" = arm64 ]; then
    # The processor of a Raspberry Pi 4, which has only the first instructions of arm64. The kernel reads NVMe without an initrd.
    machine=(qemu-system-aarch64 -machine virt -accel tcg -cpu cortex-a72 -drive "$1,if=none,id=disk" -device "nvme,drive=disk,serial=1")
    boot="root=/dev/nvme0n1 rootwait console=ttyAMA0"
  else
    machine=(qemu-system-x86_64 -accel tcg -cpu Nehalem)
    # The clock of a busy guest then counts instructions, so Hive's time-outs do not expire on a slow machine. Only for a cluster
    # that lies wholly in the guest.
    [ -z "${has_own_clock:-}" ] || machine+=(-icount shift=0)
    # Some virtual machines have the device without the processor's support, and cannot boot a kernel with it.
    if [ -w /dev/kvm ] && grep -qwE 'vmx|svm' /proc/cpuinfo; then machine=(qemu-system-x86_64 -accel kvm -cpu host); fi
    machine+=(-initrd "$image/initrd" -drive "$1,if=virtio")
    boot="root=/dev/vda console=ttyS0"
  fi
  # With random addresses, QEMU would translate the libraries again for each process.
  exec "${machine[@]}" -m 2048 -nodefaults -display none -serial "file:$work/console" -kernel "$image/kernel" -device virtio-rng-pci \
    -append "$boot rw net.ifnames=0 mitigations=off norandmaps quiet $2" "${@:3}"
}

# start_machine NUMBER KERNEL_WORDS : the guest on the device tapNUMBER.
start_machine() {
  become_qemu "file=$work/disk" "systemd.default_timeout_start_sec=$patience $2" \
    -netdev "tap,id=n,ifname=tap$1,script=no,downscript=no" -device "virtio-net-pci,netdev=n,mac=52:54:00:12:34:0$1,romfile=" &
  qemu=$!
}

switch_on() {
  start_machine 0 "$kernel_words"
  eventually "the guest has booted" guest true
}

# replace_machine IMAGE KERNEL_WORDS : boots a new guest in place of the present one.
replace_machine() {
  cut_power
  image=$1 kernel_words=$2
  create_disk
  say "booting the guest"
  switch_on
}

# Until the next boot, the kernel's timers write nothing to the disk. In a slow guest they would hide a missing sync.
delay_writeback() {
  guest 'sync && mount -o remount,commit=3600,noauto_da_alloc /dev/vda / && echo 0 >/proc/sys/vm/dirty_writeback_centisecs'
}

# The guest loses its page cache, but nothing that has reached its disk.
cut_power() {
  [ -n "$qemu" ] || return 0
  kill -KILL "$qemu" 2>/dev/null || true
  wait "$qemu" 2>/dev/null || true
  qemu=
  hang_up
}

reboot_machine() {
  local boot
  boot=$(guest cat /proc/sys/kernel/random/boot_id)
  guest systemctl reboot || true
  hang_up
  eventually "the guest has booted again" guest "! grep -q $boot /proc/sys/kernel/random/boot_id"
}
