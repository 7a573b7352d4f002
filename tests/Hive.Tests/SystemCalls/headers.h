// The headers that names.txt draws on, and the layouts that the code writes with plain offsets.
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>

#include <linux/bpf.h>
#include <linux/btrfs.h>
#include <linux/fs.h>
#include <linux/if_ether.h>
#include <linux/ip.h>
#include <linux/magic.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/netfilter_ipv4.h>
#include <linux/openat2.h>
#include <linux/rtnetlink.h>
#include <linux/tcp.h>
#include <linux/veth.h>
#include <linux/fib_rules.h>
#include <linux/genetlink.h>
#include <linux/wireguard.h>

#define SIZE(type, bytes) _Static_assert(sizeof(type) == bytes, #type);
#define AT(type, member, offset) _Static_assert(offsetof(type, member) == offset, #type "." #member);
#define WIDTH(type, member) sizeof(((type *)0)->member)
#define CONNTRACK(message) (NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_##message)
#define NFTABLES(message) (NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_##message)

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ && sizeof(long) == 8 && sizeof(dev_t) == 8, "the model of data");
AT(struct epoll_event, events, 0)
SIZE(struct sockaddr_ll, 20) AT(struct sockaddr_ll, sll_protocol, 2) AT(struct sockaddr_ll, sll_ifindex, 4)
AT(struct sockaddr_ll, sll_halen, 11) AT(struct sockaddr_ll, sll_addr, 12)
SIZE(struct sockaddr_nl, 12) AT(struct sockaddr_nl, nl_groups, 8)
AT(struct nlmsghdr, nlmsg_type, 4) AT(struct nlmsghdr, nlmsg_flags, 6) AT(struct nlmsghdr, nlmsg_seq, 8)
SIZE(struct statx, 256) AT(struct statx, stx_uid, 20) AT(struct statx, stx_gid, 24) AT(struct statx, stx_mode, 28)
AT(struct statx, stx_mtime, 112)
SIZE(struct nlattr, 4) AT(struct nlattr, nla_type, 2)
SIZE(struct ifinfomsg, 16) AT(struct ifinfomsg, ifi_index, 4) AT(struct ifinfomsg, ifi_flags, 8) AT(struct ifinfomsg, ifi_change, 12)
SIZE(struct ndmsg, 12) AT(struct ndmsg, ndm_ifindex, 4) AT(struct ndmsg, ndm_state, 8) AT(struct ndmsg, ndm_flags, 10)
SIZE(struct ifaddrmsg, 8) AT(struct ifaddrmsg, ifa_flags, 2) AT(struct ifaddrmsg, ifa_index, 4) SIZE(struct ifa_cacheinfo, 16)
SIZE(struct rtmsg, 12) AT(struct rtmsg, rtm_dst_len, 1) AT(struct rtmsg, rtm_table, 4) AT(struct rtmsg, rtm_protocol, 5)
AT(struct rtmsg, rtm_scope, 6) AT(struct rtmsg, rtm_type, 7) AT(struct rtmsg, rtm_flags, 8)
_Static_assert(SIGKILL == 9 && SIGWINCH == 28 && SIGSYS == 31, "signals");
