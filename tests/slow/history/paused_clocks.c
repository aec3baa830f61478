/* Paused clocks: hides the time for which a process was stopped from its clocks. Loaded with LD_PRELOAD.
 *
 * PAUSED_CLOCKS names a file with the hidden nanoseconds, as one 64-bit number. A test changes it while the process is
 * stopped.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_SEC 1000000000LL

static const _Atomic int64_t *hidden_ns;

__attribute__((constructor)) static void map_file(void) {
    const char *path = getenv("PAUSED_CLOCKS");
    if (!path) return;
    int file = open(path, O_RDONLY | O_CLOEXEC);
    void *memory = mmap(NULL, sizeof *hidden_ns, PROT_READ, MAP_SHARED, file, 0);
    if (memory == MAP_FAILED) abort();
    close(file);
    hidden_ns = memory;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    int is_cpu_time = clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
    if (!hidden_ns || is_cpu_time) return syscall(SYS_clock_gettime, clock, time);
    int64_t hidden;
    /* the process may be stopped between the two readings */
    do {
        hidden = *hidden_ns;
        if (syscall(SYS_clock_gettime, clock, time) != 0) return -1;
    } while (hidden != *hidden_ns);
    int64_t ns = time->tv_sec * NS_PER_SEC + time->tv_nsec - hidden;
    time->tv_sec = ns / NS_PER_SEC;
    time->tv_nsec = ns % NS_PER_SEC;
    return 0;
}
