// A program that passes the checks before an upgrade, but does FAULT in place of the command VERB.
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int main(int count, char **words) {
  if (count > 1 && strcmp(words[1], VERB) == 0) { FAULT; }
  return execv("/srv/programs/hive", words);
}
