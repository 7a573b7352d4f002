// ledger write|count|check FILE: a database that is written only through a shared mapping.
// Row N goes to a page that depends on N, and then the first page counts it.
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum { PAGES = 2048, WORDS = 512, STRIDE = 769, BYTES = (PAGES + 1) * WORDS * sizeof(long) };

static long place(long row) { return (1 + row * STRIDE % PAGES) * WORDS; }

// Only the row after the last counted one may have replaced an older row.
static int is_sound(volatile long *words) {
    long count = words[0];
    for (long row = count; row > 0 && row > count - PAGES; row--) {
        if (words[place(row)] != row && words[place(row)] != count + 1) return 0;
    }
    return count + 2 > PAGES || words[place(count + 2)] == 0;
}

int main(int argc, char **argv) {
    if (argc != 3) return 2;
    int writes = strcmp(argv[1], "write") == 0;
    int file = open(argv[2], writes ? O_RDWR | O_CREAT : O_RDWR, 0600);
    if (file < 0 || (writes && ftruncate(file, BYTES) != 0)) return 1;
    volatile long *words = mmap(0, BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (words == MAP_FAILED) return 1;
    while (writes) {
        long row = words[0] + 1;
        words[place(row)] = row;
        words[0] = row;
        usleep(2000);
    }
    if (strcmp(argv[1], "count") == 0) printf("%ld\n", words[0]);
    else puts(is_sound(words) ? "ok" : "its rows are of different moments");
    return 0;
}
