// One node's view of a network file system: share SERVER_FOLDER MOUNT_POINT KNOBS_FILE LOCKS [fold]
// With "fold", it ignores case and Unicode form, as the disk of a Mac does.
// It speaks to /dev/fuse itself. Each mount has its own page cache, as each node has.
// LOCKS: "shared" (all nodes see them), "local" (nolock, localflock), or the number of an error.
// KNOBS_FILE is read at each call: "DELAY_MS ERROR". A negative delay hangs, as a hard mount does.
// As in nfs(5): attributes are kept for 3 s, an open file that this node removes becomes .nfsXXXX,
// and one that another node removes is stale. Unlike NFS, it does not refresh its cache at a lock.
#define _GNU_SOURCE
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#define BYTES (1 << 18)
#define INODES 16384
#define TRY(call)              \
  ({                           \
    long r_ = (call);          \
    if (r_ < 0) return -errno; \
    r_;                        \
  })
#define PATH(fd)                           \
  ({                                       \
    sprintf(path, "/proc/self/fd/%d", fd); \
    path;                                  \
  })

// The files that the kernel knows. Each one's index and FUSE ID is its O_PATH descriptor.
static struct {
  ino_t ino;
  long lookups;
  _Atomic int opens;
  int hidden_in;
} inodes[INODES];

static int device, root, knobs, top, folds;
static const char *locks;
static pthread_mutex_t table = PTHREAD_MUTEX_INITIALIZER;

static int fd_of(uint64_t id) { return id == 1 ? root : id; }

static int find(ino_t ino) {
  for (int n = 0; n <= top; n++)
    if (inodes[n].ino == ino) return n;
  return 0;
}

static long attributes(int fd, struct fuse_attr *a) {
  struct stat s;
  TRY(fstat(fd, &s));
  *a = (struct fuse_attr){s.st_ino,
                          s.st_size,
                          s.st_blocks,
                          s.st_atime,
                          s.st_mtime,
                          s.st_ctime,
                          s.st_atim.tv_nsec,
                          s.st_mtim.tv_nsec,
                          s.st_ctim.tv_nsec,
                          s.st_mode,
                          s.st_nlink,
                          s.st_uid,
                          s.st_gid,
                          0,
                          4096};
  return s.st_nlink ? 0 : -ESTALE;
}

// Looks a name up, and counts the reference until the kernel forgets it.
static long entry(int folder, const char *name, struct fuse_entry_out *e) {
  int fd = TRY(openat(folder, name, O_PATH | O_NOFOLLOW));
  attributes(fd, &e->attr);
  pthread_mutex_lock(&table);
  int known = find(e->attr.ino);
  if (known)
    close(fd), fd = known;
  else
    inodes[fd].ino = e->attr.ino, top = fd > top ? fd : top;
  inodes[fd].lookups++;
  pthread_mutex_unlock(&table);
  e->nodeid = fd;
  e->generation = e->attr.ino;
  e->attr_valid = 3;
  e->entry_valid = folds ? 0 : 3;  // The kernel would keep the other spellings of a removed name.
  return sizeof *e;
}

static void forget(uint64_t id, long count) {
  pthread_mutex_lock(&table);
  if (id != 1 && (inodes[id].lookups -= count) == 0) inodes[id].ino = 0, close(id);
  pthread_mutex_unlock(&table);
}

// Gives an open file a hidden name before it loses its own, like the "silly rename" of NFS.
static long keep_if_open(int folder, const char *name) {
  struct stat s;
  char hidden[40];
  int n;
  if (fstatat(folder, name, &s, AT_SYMLINK_NOFOLLOW) || s.st_nlink > 1 || !(n = find(s.st_ino)))
    return 0;
  for (int i = 0; i < 50 && inodes[n].opens; i++) usleep(2000);  // FUSE reports a close late
  if (!inodes[n].opens) return 0;
  if (inodes[n].hidden_in) return -EBUSY;
  sprintf(hidden, ".nfs%lx", s.st_ino);
  TRY(linkat(folder, name, folder, hidden, 0));
  inodes[n].hidden_in = dup(folder);
  return 0;
}

// Gives a name the form in which a Mac compares it, for the letters that tests use.
static void fold(const char *name, char *key) {
  for (; *name; name++)
    if (!strncmp(name, "\u00e9", 2))
      key = stpcpy(key, "e\u0301"), name++;
    else
      *key++ = tolower((unsigned char)*name);
  *key = 0;
}

// Returns the spelling under which a folder has a name. It is written to `found` if it differs.
static char *spelled(int folder, char *name, char *found) {
  if (!folds) return name;
  char wanted[800], key[800];
  fold(name, wanted);
  DIR *list = fdopendir(openat(folder, ".", O_RDONLY | O_DIRECTORY));
  for (struct dirent *e; list && (e = readdir(list));)
    if (fold(e->d_name, key), !strcmp(key, wanted)) name = strcpy(found, e->d_name);
  if (list) closedir(list);
  return name;
}

// Answers one request. Returns the size of the answer, or a negative error number.
static long serve(struct fuse_in_header *h, void *in, void *out) {
  int fd = fd_of(h->nodeid), op = h->opcode, delay = 0, error = 0;
  char path[40], found[256], other[256];
  struct fuse_attr a;
  long r;
  if (op == FUSE_INIT) {
    *(struct fuse_init_out *)out = (struct fuse_init_out){
        7,
        31,
        1 << 17,
        FUSE_BIG_WRITES | FUSE_AUTO_INVAL_DATA | FUSE_PARALLEL_DIROPS |
            (strcmp(locks, "local") ? FUSE_POSIX_LOCKS | FUSE_FLOCK_LOCKS : 0),
        64,
        48,
        1 << 17,
        1};
    return sizeof(struct fuse_init_out);
  }
  if (op == FUSE_RELEASE || op == FUSE_RELEASEDIR) {
    close(((struct fuse_release_in *)in)->fh);
    if (op == FUSE_RELEASE && --inodes[fd].opens == 0 && inodes[fd].hidden_in) {
      sprintf(path, ".nfs%lx", inodes[fd].ino);
      unlinkat(inodes[fd].hidden_in, path, 0);
      close(inodes[fd].hidden_in);
      inodes[fd].hidden_in = 0;
    }
    return 0;
  }
  do {
    char text[32] = "";
    if (pread(knobs, text, 31, 0) > 0) sscanf(text, "%d %d", &delay, &error);
    if (delay) usleep(delay < 0 ? 100000 : delay * 1000);
  } while (delay < 0);
  if (op == FUSE_FLUSH) return -ENOSYS;
  if (error) return -error;
  if ((r = attributes(fd, &a))) return r;
  struct fuse_read_in *io = in;
  switch (op) {
    case FUSE_LOOKUP:
      return entry(fd, spelled(fd, in, found), out);
    case FUSE_SETATTR: {
      struct fuse_setattr_in *s = in;
      if (s->valid & FATTR_MODE) TRY(chmod(PATH(fd), s->mode));
      if (s->valid & FATTR_SIZE) TRY(truncate(PATH(fd), s->size));
      struct timespec t[] = {{0, UTIME_OMIT},
                             {s->mtime, s->valid & FATTR_MTIME_NOW ? UTIME_NOW : s->mtimensec}};
      if (s->valid & FATTR_MTIME) TRY(utimensat(AT_FDCWD, PATH(fd), t, 0));
    }  // falls through
    case FUSE_GETATTR: {
      struct fuse_attr_out *o = out;
      o->attr_valid = 3;
      return attributes(fd, &o->attr) ?: sizeof *o;
    }
    case FUSE_READLINK:
      return TRY(readlinkat(fd, "", out, 4096));
    case FUSE_SYMLINK:
      TRY(symlinkat(strchr(in, 0) + 1, fd, in));
      return entry(fd, in, out);
    case FUSE_MKNOD:
      TRY(mknodat(fd, in + 16, *(uint32_t *)in, 0));
      return entry(fd, in + 16, out);
    case FUSE_MKDIR:
      TRY(mkdirat(fd, in + 8, *(uint32_t *)in));
      return entry(fd, in + 8, out);
    case FUSE_LINK:
      TRY(linkat(AT_FDCWD, PATH(fd_of(*(uint64_t *)in)), fd, in + 8, AT_SYMLINK_FOLLOW));
      return entry(fd, in + 8, out);
    case FUSE_UNLINK:
      in = spelled(fd, in, found);
      return keep_if_open(fd, in) ?: TRY(unlinkat(fd, in, 0));
    case FUSE_RMDIR:
      return TRY(unlinkat(fd, spelled(fd, in, found), AT_REMOVEDIR));
    case FUSE_RENAME: {
      int to = fd_of(*(uint64_t *)in);
      char *name = spelled(to, strchr(in + 8, 0) + 1, other);
      return keep_if_open(to, name) ?: TRY(renameat(fd, spelled(fd, in + 8, found), to, name));
    }
    case FUSE_OPEN:
    case FUSE_OPENDIR:
      ((struct fuse_open_out *)out)->fh =
          TRY(open(PATH(fd), *(uint32_t *)in & (O_ACCMODE | O_APPEND)));
      inodes[fd].opens += op == FUSE_OPEN;
      return sizeof(struct fuse_open_out);
    case FUSE_CREATE: {
      struct fuse_create_in *c = in;
      struct fuse_entry_out *e = out;
      struct fuse_open_out *o = (void *)(e + 1);
      o->fh = TRY(openat(fd, (char *)(c + 1), c->flags | O_CREAT, c->mode));
      if ((r = entry(fd, (char *)(c + 1), e)) < 0) return r;
      inodes[e->nodeid].opens++;
      return r + sizeof *o;
    }
    case FUSE_READ:
      return TRY(pread(io->fh, out, io->size, io->offset));
    case FUSE_WRITE:
      *(uint32_t *)out =
          TRY(pwrite(io->fh, in + sizeof(struct fuse_write_in), io->size, io->offset));
      return 8;
    case FUSE_FSYNC:
    case FUSE_FSYNCDIR:
      return 0;
    case FUSE_READDIR: {
      char list[2048];
      lseek(io->fh, io->offset, SEEK_SET);
      for (long at = 0, end = TRY(getdents64(io->fh, list, sizeof list)); at < end;) {
        struct dirent64 *d = (void *)(list + at);
        struct fuse_dirent *o = out + r;
        *o = (struct fuse_dirent){d->d_ino, d->d_off, strlen(d->d_name), d->d_type};
        memcpy(o->name, d->d_name, o->namelen);
        r += FUSE_DIRENT_SIZE(o);
        at += d->d_reclen;
      }
      return r;
    }
    case FUSE_STATFS: {
      struct statvfs v;
      TRY(fstatvfs(root, &v));
      *(struct fuse_kstatfs *)out = (struct fuse_kstatfs){
          v.f_blocks, v.f_bfree, v.f_bavail, v.f_files, v.f_ffree, v.f_bsize, 255, v.f_frsize};
      return sizeof(struct fuse_statfs_out);
    }
    case FUSE_GETLK:
    case FUSE_SETLK:
    case FUSE_SETLKW: {  // NFS turns flock into a lock of all bytes
      if (atoi(locks)) return -atoi(locks);
      struct fuse_lk_in *l = in;
      struct flock f = {l->lk.type, SEEK_SET, l->lk.start,
                        l->lk.end >= INT64_MAX ? 0 : l->lk.end - l->lk.start + 1};
      if (op == FUSE_SETLK && fcntl(l->fh, F_OFD_SETLK, &f)) usleep(50000);  // a late close again
      TRY(fcntl(l->fh,
                op == FUSE_GETLK   ? F_OFD_GETLK
                : op == FUSE_SETLK ? F_OFD_SETLK
                                   : F_OFD_SETLKW,
                &f));
      l->lk.type = f.l_type;
      memcpy(out, &l->lk, sizeof l->lk);
      return op == FUSE_GETLK ? sizeof l->lk : 0;
    }
  }
  return -ENOSYS;
}

static void *loop(void *unused) {
  struct fuse_in_header *h = malloc(BYTES);
  void *in = h + 1, *out = malloc(BYTES);
  for (;;) {
    if (read(device, h, BYTES) < 0) {
      if (errno == ENODEV) exit(0);
      continue;
    }
    if (h->opcode == FUSE_FORGET)
      forget(h->nodeid, *(uint64_t *)in);
    else if (h->opcode == FUSE_BATCH_FORGET) {
      struct fuse_forget_one *f = in + 8;
      for (uint32_t n = 0; n < *(uint32_t *)in; n++) forget(f[n].nodeid, f[n].nlookup);
    } else if (h->opcode != FUSE_INTERRUPT) {
      long r = serve(h, in, memset(out, 0, 512)), size = r < 0 ? 0 : r;
      struct fuse_out_header o = {sizeof o + size, r < 0 ? r : 0, h->unique};
      writev(device, (struct iovec[]){{&o, sizeof o}, {out, size}}, 2);
    }
  }
}

int main(int count, char **args) {
  if (count != 5 && count != 6)
    return fputs("usage: share SERVER_FOLDER MOUNT_POINT KNOBS_FILE LOCKS [fold]\n", stderr), 2;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  char options[99];
  pthread_t thread;
  umask(0);
  locks = args[4];
  folds = count == 6;
  root = open(args[1], O_PATH);
  knobs = open(args[3], O_RDONLY | O_CREAT, 0600);
  device = open("/dev/fuse", O_RDWR);
  sprintf(options, "fd=%d,rootmode=40000,user_id=0,group_id=0,allow_other", device);
  if (mount("nas:/home", args[2], "fuse", MS_NOSUID | MS_NODEV, options)) return perror("mount"), 1;
  puts("{\"event\": \"mounted\"}");
  fflush(stdout);
  for (int n = 0; n < 15; n++) pthread_create(&thread, 0, loop, 0);
  loop(0);
}
