#include "services/libapm2/base/process_id.h"

#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/pure/base/must.h"

static pthread_once_t mapped_once = PTHREAD_ONCE_INIT;
/* The kernel clears it in a child, even if no fork handler runs. nullptr: the kernel cannot. */
static _Atomic pid_t *known;

static void map_page(void)
{
    void *page =
        mmap(nullptr, sizeof(pid_t), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    if (page == MAP_FAILED)
        return;
    if (madvise(page, sizeof(pid_t), MADV_WIPEONFORK) == 0)
        known = page;
    else
        (void)munmap(page, sizeof(pid_t));
}

pid_t process_id(void)
{
    MUST(pthread_once(&mapped_once, map_page) == 0);
    if (known == nullptr)
        return getpid();
    if (*known == 0)
        *known = getpid();
    return *known;
}
