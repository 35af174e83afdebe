// sim_digests [COUNT] prints the digests of the first runs, to compare two
// compilers (`make digests`) or two commits.
#include <cstdio>
#include <string>

#include "tests/sim/digest.h"

int main(int argc, char** argv) {
  using tenure::sim::Digests;
  std::fputs((argc > 1 ? Digests(std::stoull(argv[1])) : Digests()).c_str(),
             stdout);
  return 0;
}
