// Stands in for every program of a service that is not OpenSearch. As a container's main process it
// waits for SIGTERM, unless STAND_IN_JOBS lists its command line. As a health check it succeeds.
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { kLongestLine = 65536 };

static void Exit(int number) {
  (void)number;
  _exit(0);
}

// The list has a unit separator before and after each line, and a space before each argument.
static int IsJob(char** argv) {
  static char line[kLongestLine] = "\x1f";
  const char* jobs = getenv("STAND_IN_JOBS");
  size_t used = 1;
  for (; *argv != NULL && used < sizeof line; ++argv) {
    used += (size_t)snprintf(line + used, sizeof line - used, " %s%s", *argv,
                             argv[1] == NULL ? "\x1f" : "");
  }
  return jobs != NULL && strstr(jobs, line) != NULL;
}

int main(int argc, char** argv) {
  (void)argc;
  if ((getpid() != 1 && getppid() != 1) || IsJob(argv)) return 0;
  (void)signal(SIGTERM, Exit);
  for (;;) pause();
}
