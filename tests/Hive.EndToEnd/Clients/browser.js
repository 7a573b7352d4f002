// Starts Chromium for the scripts beside this one.
const { execFileSync } = require('node:child_process');
const { mkdtempSync, rmSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { chromium } = require('playwright-core');

// Chromium cancels its requests whenever an interface of the machine changes, as at each start of a pod. It has no switch for that.
// Without a netlink socket it takes the network for unchanged.
const WITHOUT_NETLINK = `
  #include <errno.h>
  #include <linux/netlink.h>
  #include <sys/socket.h>
  #include <sys/syscall.h>
  #include <unistd.h>
  int socket(int family, int type, int protocol) {
    if (family != AF_NETLINK || protocol != NETLINK_ROUTE) return syscall(SYS_socket, family, type, protocol);
    errno = EAFNOSUPPORT;
    return -1;
  }`;

exports.launch = () => {
  const folder = mkdtempSync(`${tmpdir()}/hive-browser-`), library = `${folder}/without-netlink.so`;
  process.on('exit', () => rmSync(folder, { recursive: true }));
  execFileSync('gcc', ['-shared', '-fPIC', '-o', library, '-x', 'c', '-'], { input: WITHOUT_NETLINK });
  const find = 'command -v chromium-headless-shell';
  return chromium.launch({
    executablePath: execFileSync('sh', ['-c', find], { encoding: 'utf8' }).trim(),
    args: ['--disable-gpu', '--disable-background-networking', '--disable-sync', '--disable-component-update'],
    env: { ...process.env, LD_PRELOAD: library },
  });
};
