/* Writes 200 bytes to each output stream, and closes it within 1.5 ms, while the reader is busy. */

#include <windows.h>

static void write_and_close(DWORD stream) {
  static const char bytes[200];
  HANDLE handle = GetStdHandle(stream);
  DWORD written;
  LARGE_INTEGER start, now;
  WriteFile(handle, bytes, sizeof bytes, &written, NULL);
  QueryPerformanceCounter(&start);
  /* The counter's unit is 100 ns. Its low digits serve as a random number. */
  LONGLONG ticks = start.QuadPart * 7919 % 15000;
  do QueryPerformanceCounter(&now);
  while (now.QuadPart - start.QuadPart < ticks);
  CloseHandle(handle);
}

int main(void) {
  Sleep(30);
  write_and_close(STD_OUTPUT_HANDLE);
  Sleep(5);
  write_and_close(STD_ERROR_HANDLE);
  return 0;
}
