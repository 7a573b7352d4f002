// Preloaded into the hosts of `./test races`. It holds single threads up at random, as a busy machine does now and then.
// A test that assumes an order of two threads then fails often, instead of once in a thousand runs.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#if !__GLIBC_PREREQ(2, 34)
#error "./test races needs glibc 2.34 or later"
#endif

struct rate { int one_in, longest_ms; };

static const struct rate at_first_sync = {1, 1200}, at_sync = {10, 500}, at_wake = {30, 300}, at_signal = {30, 300}, at_send = {15, 300};

static __thread int has_signalled;

// Declares `real`, the C library's function of this name.
#define FIND_REAL(name) \
    static __typeof__(name) *_Atomic real; \
    if (!real) real = dlsym(RTLD_NEXT, #name)

// Returns a delay in microseconds, which is mostly 0. Only test hosts and Hive get delays.
static long draw(struct rate rate)
{
    static __thread unsigned state;
    if (strcmp(program_invocation_short_name, "dotnet") != 0 && strcmp(program_invocation_short_name, "hive") != 0) return 0;
    struct timespec now;
    if (state == 0 && clock_gettime(CLOCK_MONOTONIC, &now) == 0) state = (unsigned)now.tv_nsec;
    if (rand_r(&state) % rate.one_in != 0) return 0;
    // Short delays are more frequent, so that a run stays short.
    long longest = (rate.longest_ms * 1000L) >> (rand_r(&state) % 4);
    return rand_r(&state) % longest;
}

static void hold(long microseconds)
{
    int error = errno;
    if (microseconds > 0) usleep(microseconds);
    errno = error;
}

// A thread's first sync mostly belongs to the opening of its files, which a test may take for done.
static void hold_sync(void)
{
    static __thread int has_synced;
    hold(draw(has_synced ? at_sync : at_first_sync));
    has_synced = 1;
}

static int wake_late(pthread_mutex_t *mutex, int result)
{
    long delay = draw(at_wake);
    if (delay == 0) return result;
    pthread_mutex_unlock(mutex);
    hold(delay);
    pthread_mutex_lock(mutex);
    return result;
}

// The receiver already works with the bytes while their sender waits.
static ssize_t go_on_late(ssize_t sent)
{
    hold(draw(at_send));
    return sent;
}

int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex)
{
    FIND_REAL(pthread_cond_wait);
    return wake_late(mutex, real(condition, mutex));
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline)
{
    FIND_REAL(pthread_cond_timedwait);
    return wake_late(mutex, real(condition, mutex, deadline));
}

int pthread_cond_signal(pthread_cond_t *condition)
{
    FIND_REAL(pthread_cond_signal);
    has_signalled = 1;
    return real(condition);
}

// Linux often gives a woken thread the processor of the thread that woke it.
int pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    FIND_REAL(pthread_mutex_unlock);
    int result = real(mutex);
    if (has_signalled) hold(draw(at_signal));
    has_signalled = 0;
    return result;
}

ssize_t send(int socket, const void *bytes, size_t length, int flags)
{
    FIND_REAL(send);
    return go_on_late(real(socket, bytes, length, flags));
}

ssize_t sendmsg(int socket, const struct msghdr *message, int flags)
{
    FIND_REAL(sendmsg);
    return go_on_late(real(socket, message, flags));
}

int fsync(int file)
{
    FIND_REAL(fsync);
    hold_sync();
    return real(file);
}

int fdatasync(int file)
{
    FIND_REAL(fdatasync);
    hold_sync();
    return real(file);
}

// Hive's own calls get their addresses from a handle of the C library, which passes by a preloaded function.
void *dlsym(void *library, const char *name)
{
    if (library != RTLD_NEXT && strcmp(name, "fsync") == 0) return fsync;
    if (library != RTLD_NEXT && strcmp(name, "fdatasync") == 0) return fdatasync;
    __typeof__(dlsym) *real = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.34");
    // This must stay a tail call, because RTLD_NEXT depends on the address of the caller.
    return real(library, name);
}
