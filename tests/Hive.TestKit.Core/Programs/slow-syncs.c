// slow-syncs FILE PROGRAM ARGUMENT...: becomes PROGRAM, and delays each of its fsync, fdatasync and O_DSYNC writes.
// FILE has the shortest and the longest delay in milliseconds, and may change at any time. Children of PROGRAM get no delay.
// A seccomp filter passes these calls to a helper process, because programs in Go use no C library that could be replaced.
// Needs Linux 5.19.
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define NOTIFY(call) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF)

struct held_call { __u64 id; long milliseconds; };

static int listener;

static int install_filter(void)
{
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        NOTIFY(SYS_fsync), NOTIFY(SYS_fdatasync), NOTIFY(SYS_pwritev),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog filter = {sizeof steps / sizeof *steps, steps};
    if (geteuid() != 0) prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    // As with a real disk, only a fatal signal interrupts the wait.
    int flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
    int result = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter);
    if (result < 0) err(1, "seccomp");
    return result;
}

// Sends the descriptor, or receives one if it is negative.
static int pass(int channel, int descriptor)
{
    char byte = 0;
    struct iovec data = {&byte, 1};
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {0};
    struct msghdr message = {.msg_iov = &data, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
    struct cmsghdr *header = CMSG_FIRSTHDR(&message);
    *header = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    memcpy(CMSG_DATA(header), &descriptor, sizeof(int));
    ssize_t passed = descriptor < 0 ? recvmsg(channel, &message, 0) : sendmsg(channel, &message, 0);
    if (passed != 1) errx(1, "the filter did not reach the helper");
    memcpy(&descriptor, CMSG_DATA(header), sizeof(int));
    return descriptor;
}

static long draw_delay(const char *path)
{
    long shortest, longest;
    FILE *file = fopen(path, "r");
    if (!file) return 0;
    int found = fscanf(file, "%ld %ld", &shortest, &longest);
    fclose(file);
    return found == 2 && longest >= shortest ? shortest + random() % (longest - shortest + 1) : 0;
}

static int is_sync_of(pid_t program, const struct seccomp_notif *call)
{
    char path[80];
    unsigned flags;
    snprintf(path, sizeof path, "/proc/%d/task/%u/fdinfo/%d", program, call->pid, (int)call->data.args[0]);
    FILE *file = fopen(path, "r");
    if (!file) return 0;
    int found = fscanf(file, "pos: %*s flags: %o", &flags);
    fclose(file);
    return call->data.nr != SYS_pwritev || (found == 1 && (flags & O_DSYNC));
}

// This fails if the caller was killed meanwhile, which does no harm.
static void release(__u64 id)
{
    struct seccomp_notif_resp answer = {.id = id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
    ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &answer);
}

static void *release_later(void *argument)
{
    struct held_call *call = argument;
    poll(NULL, 0, call->milliseconds);
    release(call->id);
    free(call);
    return NULL;
}

static void hold(__u64 id, long milliseconds)
{
    struct held_call *call = malloc(sizeof *call);
    if (!call) abort();
    *call = (struct held_call){id, milliseconds};
    pthread_t thread;
    if (pthread_create(&thread, NULL, release_later, call) == 0) pthread_detach(thread);
    else release_later(call);
}

// Returns when the program and all its children have ended.
static void serve(pid_t program, const char *delays)
{
    for (;;) {
        struct pollfd wait = {listener, POLLIN, 0};
        if (poll(&wait, 1, -1) < 0 && errno == EINTR) continue;
        if (!(wait.revents & POLLIN)) return;
        struct seccomp_notif call = {0};
        if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) continue;
        long delay = draw_delay(delays);
        if (delay > 0 && is_sync_of(program, &call)) hold(call.id, delay);
        else release(call.id);
    }
}

int main(int count, char **words)
{
    if (count < 3) errx(2, "usage: slow-syncs FILE PROGRAM ARGUMENT...");
    int channel[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, channel) != 0) err(1, "socketpair");
    pid_t program = getpid(), helper = fork();
    if (helper < 0) err(1, "fork");
    if (helper > 0) {
        pass(channel[0], install_filter());
        execvp(words[2], words + 2);
        err(1, "%s", words[2]);
    }
    close(channel[0]);
    listener = pass(channel[1], -1);
    // The reader of the program's output must not wait for the helper, and the program needs it until its end.
    for (int descriptor = 0; descriptor <= 2; descriptor++) close(descriptor);
    signal(SIGINT, SIG_IGN);
    srandom(arc4random());
    serve(program, words[1]);
    return 0;
}
