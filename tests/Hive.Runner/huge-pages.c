// Preloaded into the native build. It gives the compiler's heap transparent huge pages, for which .NET has no setting.
// The compiler follows pointers through 3 GB, and with small pages it waits for their translation. Other programs are not changed.
#define _GNU_SOURCE
#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

// Only the collector reserves this much.
static const size_t smallest_heap = 1L << 34;
static char *heap, *heap_end;

static int is_in_heap(char *address) { return address >= heap && address < heap_end; }

// The kernel uses a huge page only where its whole range has the same flags. So the heap is writable from the start and stays in one piece.
void *mmap(void *address, size_t length, int protection, int flags, int file, off_t offset)
{
    int reserves = protection == PROT_NONE && (flags & MAP_ANONYMOUS);
    if (reserves && (flags & MAP_FIXED) && is_in_heap(address))
    {
        if (madvise(address, length, MADV_DONTNEED) == 0) return address;
    }
    else if (reserves && length >= smallest_heap && strcmp(program_invocation_short_name, "ilc") == 0)
    {
        char *start = (char *)syscall(SYS_mmap, address, length, PROT_READ | PROT_WRITE, flags | MAP_NORESERVE, file, offset);
        if (start != MAP_FAILED)
        {
            heap = start;
            heap_end = start + length;
            madvise(start, length, MADV_HUGEPAGE);
            return start;
        }
    }
    return (void *)syscall(SYS_mmap, address, length, protection, flags, file, offset);
}

void *mmap64(void *address, size_t length, int protection, int flags, int file, off64_t offset)
{
    return mmap(address, length, protection, flags, file, offset);
}

// Marking the used parts for core dumps would divide the heap.
int madvise(void *address, size_t length, int advice)
{
    if (advice == MADV_DODUMP && is_in_heap(address)) return 0;
    return (int)syscall(SYS_madvise, address, length, advice);
}
