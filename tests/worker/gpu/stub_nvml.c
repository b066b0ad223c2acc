/* A machine with up to four GPUs as NVML tells of it. What goes wrong is chosen by environment
   variables, read at each call. Structures as in nvml.h, versions 2 and 3. With OLD_DRIVER defined,
   it lacks the functions that drivers before 510 lack. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int chosen(const char *name) {
  const char *value = getenv(name);
  return value == NULL ? 0 : atoi(value);
}

static const char *UUIDS[] = {"GPU-aaaa-0", "GPU-bbbb-1", "GPU-cccc-2", "GPU-dddd-3"};

/* Handles are positions from 1, so that none is NULL. */
static int position(unsigned long long gpu) { return (int)gpu - 1; }

/* A setting of one GPU, such as STUB_NVML_MIG_0; NULL if it is not set. */
static const char *setting(const char *name, unsigned long long gpu) {
  char variable[64];
  snprintf(variable, sizeof variable, "STUB_NVML_%s_%d", name, position(gpu));
  return getenv(variable);
}

static int number(const char *name, unsigned long long gpu, int otherwise) {
  const char *value = setting(name, gpu);
  return value == NULL ? otherwise : atoi(value);
}

/* The GPU that is lost, and the one that is closed to us; from 1. */
static int fault(unsigned long long gpu) {
  if (position(gpu) + 1 == chosen("STUB_NVML_LOST")) return 15;
  if (position(gpu) + 1 == chosen("STUB_NVML_CLOSED")) return 4;
  return 0;
}

int nvmlInit_v2(void) {
  usleep(1000 * chosen("STUB_NVML_COLD_MS"));
  if (chosen("STUB_NVML_INIT") != 0) return chosen("STUB_NVML_INIT");
  /* This file exists for as long as a session would keep the GPUs open. */
  const char *held = getenv("STUB_NVML_HELD_FILE");
  if (held != NULL) fclose(fopen(held, "w"));
  return 0;
}

/* PyTorch calls the first version. */
int nvmlInit(void) { return nvmlInit_v2(); }

int nvmlShutdown(void) {
  const char *held = getenv("STUB_NVML_HELD_FILE");
  if (held != NULL) unlink(held);
  return 0;
}

const char *nvmlErrorString(int code) {
  switch (code) {
    case 4: return "Insufficient Permissions";
    case 9: return "Driver Not Loaded";
    case 15: return "GPU is lost";
    default: return "Unknown Error";
  }
}

static int copy(char *to, unsigned size, const char *text) {
  if (strlen(text) + 1 > size) return 7;
  strcpy(to, text);
  return 0;
}

int nvmlSystemGetDriverVersion(char *text, unsigned size) { return copy(text, size, "550.54.15"); }

int nvmlSystemGetCudaDriverVersion_v2(int *version) {
  *version = 12040;
  return 0;
}

int nvmlDeviceGetCount_v2(unsigned *count) {
  *count = chosen("STUB_NVML_COUNT");
  return 0;
}

int nvmlDeviceGetHandleByIndex_v2(unsigned index, unsigned long long *gpu) {
  usleep(1000 * chosen("STUB_NVML_COLD_MS"));
  if (index >= (unsigned)chosen("STUB_NVML_COUNT")) return 2;
  *gpu = index + 1;
  return fault(*gpu) == 4 ? 4 : 0;
}

int nvmlDeviceGetHandleByUUID(const char *uuid, unsigned long long *gpu) {
  if (chosen("STUB_NVML_LOST")) return 15;
  for (int i = 0; i < chosen("STUB_NVML_COUNT"); i++) {
    if (strcmp(uuid, UUIDS[i]) != 0) continue;
    *gpu = i + 1;
    return 0;
  }
  return 6;
}

int nvmlDeviceGetIndex(unsigned long long gpu, unsigned *index) {
  *index = position(gpu);
  return fault(gpu);
}

/* Device files need not be in the order of indexes. */
int nvmlDeviceGetMinorNumber(unsigned long long gpu, unsigned *minor) {
  *minor = 3 - position(gpu);
  return number("WDDM", gpu, 0) ? 3 : 0;
}

int nvmlDeviceGetUUID(unsigned long long gpu, char *text, unsigned size) {
  return copy(text, size, UUIDS[position(gpu)]);
}

int nvmlDeviceGetName(unsigned long long gpu, char *text, unsigned size) {
  const char *name = setting("NAME", gpu);
  if (name != NULL) return copy(text, size, name);
  return copy(text, size, position(gpu) == 0 ? "NVIDIA RTX A5000" : "Tesla T4");
}

/* The total, the driver's reserve, and the free and used memory. */
static int measure(unsigned long long gpu, unsigned long long memory[4]) {
  if (chosen("STUB_NVML_HANG_MS") > 0) usleep(1000 * chosen("STUB_NVML_HANG_MS"));
  if (number("MIG", gpu, 0)) return 4;
  unsigned long long total = number("TOTAL_MB", gpu, 24564);
  unsigned long long used = number("USED_MB", gpu, chosen("STUB_NVML_USED_MB"));
  unsigned long long reserved = chosen("STUB_NVML_RESERVED_MB");
  memory[0] = total << 20;
  memory[1] = reserved << 20;
  memory[2] = (total - reserved - used) << 20;
  memory[3] = used << 20;
  return 0;
}

int nvmlDeviceGetMemoryInfo(unsigned long long gpu, unsigned long long memory[3]) {
  unsigned long long parts[4] = {0};
  int code = measure(gpu, parts);
  memory[0] = parts[0];
  memory[1] = parts[2];
  memory[2] = parts[1] + parts[3];
  return code;
}

#ifndef OLD_DRIVER
int nvmlDeviceGetMemoryInfo_v2(unsigned long long gpu, unsigned long long memory[5]) {
  return (unsigned)memory[0] == (40 | 2 << 24) ? measure(gpu, memory + 1) : 25;
}
#endif

int nvmlDeviceGetComputeMode(unsigned long long gpu, unsigned *mode) {
  *mode = number("COMPUTE_MODE", gpu, 0);
  return 0;
}

int nvmlDeviceGetMigMode(unsigned long long gpu, unsigned *current, unsigned *pending) {
  *current = *pending = number("MIG", gpu, 0);
  return *current ? 0 : 3;
}

int nvmlDeviceGetDriverModel(unsigned long long gpu, unsigned *current, unsigned *pending) {
  *current = *pending = 0;
  return number("WDDM", gpu, 0) ? 0 : 3;
}

int nvmlDeviceGetUtilizationRates(unsigned long long gpu, unsigned rates[2]) {
  if (chosen("STUB_NVML_OPTIONAL")) return chosen("STUB_NVML_OPTIONAL");
  if (position(gpu) > 0) return 3;
  rates[0] = 35;
  rates[1] = 7;
  return 0;
}

int nvmlDeviceGetPerformanceState(unsigned long long gpu, unsigned *state) {
  *state = 8;
  return number("STATE", gpu, 0);
}

struct process {
  unsigned pid;
  unsigned long long memory;
  unsigned gpu_instance;
  unsigned compute_instance;
};

/* Writes a record for each of the numbers in `pids`. LONG_RECORDS adds the u64 of early 535 drivers. */
static int list(unsigned long long gpu, const char *pids, unsigned *count, char *records) {
  if (chosen("STUB_NVML_OPTIONAL")) return chosen("STUB_NVML_OPTIONAL");
  size_t size = sizeof(struct process) + (chosen("STUB_NVML_LONG_RECORDS") ? 8 : 0);
  unsigned room = *count, pid;
  *count = 0;
  for (int length; pids != NULL && sscanf(pids, "%u%n", &pid, &length) == 1; pids += length) {
    if (pid == 0) continue;
    if (*count == room) return 7;
    struct process *process = memset(records + size * (*count)++, 0, size);
    process->pid = pid;
    unsigned long long megabytes = number("PROCESS_MB", gpu, 2);
    process->memory = number("WDDM", gpu, 0) ? -1ULL : megabytes << 20;
    process->gpu_instance = process->compute_instance = 0xFFFFFFFF;
  }
  return 0;
}

#ifdef OLD_DRIVER
#define NEWEST(name) name##_v2
#else
#define NEWEST(name) name##_v3
#endif

int NEWEST(nvmlDeviceGetComputeRunningProcesses)(
    unsigned long long gpu, unsigned *count, char *records) {
  char first[32] = "";
  if (position(gpu) == 0) {
    snprintf(first, sizeof first, "%d %d", chosen("STUB_NVML_PID"), chosen("STUB_NVML_OTHER_PID"));
  }
  const char *pids = setting("COMPUTE", gpu);
  return list(gpu, pids == NULL ? first : pids, count, records);
}

int NEWEST(nvmlDeviceGetGraphicsRunningProcesses)(
    unsigned long long gpu, unsigned *count, char *records) {
  return list(gpu, setting("GRAPHICS", gpu), count, records);
}
