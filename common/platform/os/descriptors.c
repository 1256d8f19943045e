#include "common/platform/os/descriptors.h"

#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/platform/os/mem.h"

bool descriptors_are_free(unsigned n)
{
    int *fds = mem_new(n + 1, sizeof(*fds));
    unsigned n_open = 0;

    while (n_open < n && (fds[n_open] = eventfd(0, EFD_CLOEXEC)) >= 0)
        n_open++;
    for (unsigned i = 0; i < n_open; i++)
        (void)close(fds[i]);
    free(fds);
    return n_open == n;
}
