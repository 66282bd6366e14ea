// Preloaded into a node (LD_PRELOAD) to simulate a faulty machine. It reads the active faults from
// a memory-mapped control file of four 64-bit numbers, which the run updates while the node is
// running.
//
// Only the wall clock is skewed, because it is the only clock that can be set. An fsync is delayed
// before it executes, so that the data is not yet durable during the delay.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000LL
#define SLICE (20 * 1000000LL)

struct control {
  volatile int64_t clock_offset;    // nanoseconds
  volatile int64_t clock_drift;     // parts per billion
  volatile int64_t clock_drift_from; // on the monotonic clock
  volatile int64_t sync_delay;      // nanoseconds
};

static const struct control nothing_wrong;
static const struct control *control = &nothing_wrong;
static int (*real_clock_gettime)(clockid_t, struct timespec *);
static int (*real_fsync)(int);
static int (*real_fdatasync)(int);

__attribute__((constructor)) static void start(void) {
  real_fsync = dlsym(RTLD_NEXT, "fsync");
  real_fdatasync = dlsym(RTLD_NEXT, "fdatasync");
  real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
  const char *path = getenv("CHAOS_CONTROL");
  int file = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return;
  void *mapped = mmap(NULL, sizeof(struct control), PROT_READ, MAP_SHARED, file, 0);
  close(file);
  if (mapped != MAP_FAILED) control = mapped;
}

// Other libraries may call this before the constructor has run.
static int read_clock(clockid_t clock, struct timespec *time) {
  if (real_clock_gettime != NULL) return real_clock_gettime(clock, time);
  return (int)syscall(SYS_clock_gettime, clock, time);
}

static int64_t monotonic(void) {
  struct timespec now;
  read_clock(CLOCK_MONOTONIC, &now);
  return now.tv_sec * SECOND + now.tv_nsec;
}

static int64_t wall(clockid_t clock) {
  struct timespec now;
  read_clock(clock, &now);
  int64_t wrong = control->clock_offset;
  int64_t drift = control->clock_drift;
  // Calculate in microseconds, because the product would otherwise overflow.
  if (drift != 0) wrong += (monotonic() - control->clock_drift_from) / 1000 * drift / 1000000;
  return now.tv_sec * SECOND + now.tv_nsec + wrong;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  if (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE) return read_clock(clock, time);
  int64_t now = wall(clock);
  time->tv_sec = now / SECOND;
  time->tv_nsec = now % SECOND;
  return 0;
}

int gettimeofday(struct timeval *restrict time, void *restrict zone) {
  (void)zone;
  int64_t now = wall(CLOCK_REALTIME);
  time->tv_sec = now / SECOND;
  time->tv_usec = now % SECOND / 1000;
  return 0;
}

time_t time(time_t *seconds) {
  time_t now = wall(CLOCK_REALTIME) / SECOND;
  if (seconds != NULL) *seconds = now;
  return now;
}

// Sleeps in slices, because the fault may be lifted during the delay.
static void wait_for_disk(void) {
  int64_t from = monotonic();
  for (;;) {
    int64_t left = control->sync_delay - (monotonic() - from);
    if (left <= 0) return;
    if (left > SLICE) left = SLICE;
    struct timespec slice = {0, left};
    nanosleep(&slice, NULL);
  }
}

// The WAL never calls fsync: it opens its files with O_DSYNC, so every write is a sync.
static void wait_if_synced(int file) {
  if (control->sync_delay > 0 && (fcntl(file, F_GETFL) & O_DSYNC) != 0) wait_for_disk();
}

ssize_t pwrite64(int file, const void *bytes, size_t length, off64_t at) {
  wait_if_synced(file);
  return syscall(SYS_pwrite64, file, bytes, length, at);
}

ssize_t pwritev64(int file, const struct iovec *parts, int count, off64_t at) {
  wait_if_synced(file);
  return syscall(SYS_pwritev, file, parts, count, at, 0L);
}

ssize_t pwritev(int file, const struct iovec *parts, int count, off_t at) {
  return pwritev64(file, parts, count, at);
}

int fsync(int file) {
  wait_for_disk();
  return real_fsync(file);
}

int fdatasync(int file) {
  wait_for_disk();
  return real_fdatasync(file);
}
