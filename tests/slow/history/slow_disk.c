/* Slow disk: makes each fsync of a process take longer. Loaded with LD_PRELOAD.
 *
 * SLOW_DISK names a file with the extra time in milliseconds. It is read again for each fsync, so that a test can
 * change it while the process runs. Without the file, nothing is slower. Each fsync that took longer adds a byte to a
 * file whose name ends in `.count`.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static void wait_for_disk(void) {
    const char *path = getenv("SLOW_DISK");
    int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (file < 0) return;
    char text[16] = {0};
    long ms = read(file, text, sizeof text - 1) > 0 ? atol(text) : 0;
    close(file);
    if (ms <= 0) return;
    struct timespec time = {ms / 1000, ms % 1000 * 1000000};
    while (nanosleep(&time, &time) != 0) {}
    char count[PATH_MAX];
    snprintf(count, sizeof count, "%s.count", path);
    file = open(count, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (file < 0) return;
    if (write(file, "+", 1) < 0) perror(count);
    close(file);
}

int fsync(int file) {
    wait_for_disk();
    return syscall(SYS_fsync, file);
}

int fdatasync(int file) {
    wait_for_disk();
    return syscall(SYS_fdatasync, file);
}
