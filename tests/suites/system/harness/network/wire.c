/* Creates two tap devices and links them with a delay and a rate limit, without needing netem.
   usage: wire DELAY_MS MBIT_PER_S TAP TAP
   Each direction queues up to 40 ms of traffic and drops the rest. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define FRAMES 16384
#define QUEUE_NS 40000000L
struct frame { long due; int length; char bytes[1600]; };
struct way { struct frame *frames; unsigned first, next; long free; };

static long now(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec * 1000000000L + t.tv_nsec;
}

static int tap(const char *name) {
  struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
  strncpy(request.ifr_name, name, IFNAMSIZ - 1);
  int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  if (fd < 0 || ioctl(fd, TUNSETIFF, &request) < 0) { perror(name); exit(1); }
  return fd;
}

int main(int count, char **words) {
  if (count != 5) return fprintf(stderr, "usage: wire DELAY_MS MBIT_PER_S TAP TAP\n"), 2;
  long delay = atol(words[1]) * 1000000L;
  double byte_ns = 8000.0 / atof(words[2]);
  struct pollfd ends[2] = {{tap(words[3]), POLLIN, 0}, {tap(words[4]), POLLIN, 0}};
  struct way ways[2] = {0};
  for (int i = 0; i < 2; i++) ways[i].frames = malloc(FRAMES * sizeof(struct frame));
  prctl(PR_SET_TIMERSLACK, 1);
  for (;;) {
    long wait = 1000000000L, time = now();
    for (int i = 0; i < 2; i++) {
      struct way *way = &ways[i];
      while (way->first != way->next && way->frames[way->first % FRAMES].due <= time) {
        struct frame *frame = &way->frames[way->first++ % FRAMES];
        if (write(ends[1 - i].fd, frame->bytes, frame->length) < 0) { /* the other end is down: lost */ }
      }
      if (way->first == way->next) continue;
      long left = way->frames[way->first % FRAMES].due - time;
      if (left < wait) wait = left;
    }
    struct timespec limit = {wait / 1000000000L, wait % 1000000000L};
    ppoll(ends, 2, &limit, NULL);
    time = now();
    for (int i = 0; i < 2; i++) {
      struct way *way = &ways[i];
      for (int taken = 0; taken < 64; taken++) {
        struct frame *frame = &way->frames[way->next % FRAMES];
        int length = read(ends[i].fd, frame->bytes, sizeof frame->bytes);
        if (length <= 0) break;
        if (way->free < time) way->free = time;
        if (way->free - time > QUEUE_NS || way->next - way->first == FRAMES - 1) continue;
        way->free += (long)(length * byte_ns);
        frame->length = length;
        frame->due = way->free + delay;
        way->next++;
      }
    }
  }
}
