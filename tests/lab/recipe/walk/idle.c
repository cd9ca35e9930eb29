// Stands in for every program of a service that is not OpenSearch. As a container's main process it
// answers on Dashboards' port until SIGTERM, unless STAND_IN_JOBS lists its command line. As a health
// check it succeeds.
#include <netinet/in.h>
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

// Returns if the port is taken.
static void Serve(void) {
  static const char answer[] = "HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n";
  const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(5601)};
  const int server = socket(AF_INET, SOCK_STREAM, 0);
  if (bind(server, (const struct sockaddr*)&address, sizeof address) != 0 || listen(server, 4) != 0) return;
  for (char request[1024];;) {
    const int client = accept(server, NULL, NULL);
    if (recv(client, request, sizeof request, 0) > 0) (void)send(client, answer, sizeof answer - 1, MSG_NOSIGNAL);
    (void)close(client);
  }
}

int main(int argc, char** argv) {
  (void)argc;
  if ((getpid() != 1 && getppid() != 1) || IsJob(argv)) return 0;
  (void)signal(SIGTERM, Exit);
  Serve();
  for (;;) pause();
}
