// For LD_PRELOAD: sets the wall clock ahead by CLOCK_OFFSET seconds, and leaves
// the other clocks alone. Debian 12's libfaketime cannot do that for Python
// 3.11, whose time.sleep() then fails with EINVAL.

#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static long offset;

__attribute__((constructor)) static void read_offset(void) {
  const char* text = getenv("CLOCK_OFFSET");
  offset = text ? atol(text) : 0;
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  if (syscall(SYS_clock_gettime, clock, now) != 0) return -1;
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) {
    now->tv_sec += offset;
  }
  return 0;
}

int gettimeofday(struct timeval* now, void* zone) {
  if (syscall(SYS_gettimeofday, now, zone) != 0) return -1;
  now->tv_sec += offset;
  return 0;
}

time_t time(time_t* copy) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (copy) *copy = now.tv_sec;
  return now.tv_sec;
}
