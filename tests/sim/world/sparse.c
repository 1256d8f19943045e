#include "tests/sim/world/sparse.h"

#include "common/pure/base/must.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

static size_t page_size(void)
{
    return (size_t)getpagesize();
}

static long count_faults(void)
{
    struct rusage usage;
    int failed = getrusage(RUSAGE_THREAD, &usage);

    MUST(failed == 0);
    return usage.ru_minflt + usage.ru_majflt;
}

static void map(struct sparse *sparse, size_t size)
{
    void *bytes = mmap(nullptr, size, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    MUST(bytes != MAP_FAILED);
    (void)madvise(bytes, size, MADV_NOHUGEPAGE); /* fails where there are no huge pages */
    *sparse = (struct sparse){.bytes = bytes, .size = size, .n_faults = -1};
}

/* False: too many pages are in use. */
static bool list_pages(struct sparse *sparse)
{
    size_t n = (sparse->size + page_size() - 1) / page_size();
    uint8_t *is_used = malloc(n);

    MUST(is_used != nullptr);
    int failed = mincore(sparse->bytes, sparse->size, is_used);
    MUST(failed == 0);
    for (uint32_t i = 0; i < sparse->n_pages; i++)
        is_used[sparse->pages[i]] = 1; /* it may be swapped out now */
    sparse->n_pages = 0;
    const uint8_t *at = memchr(is_used, 1, n);
    for (; at != nullptr && sparse->n_pages < SPARSE_PAGES_MAX;
         at = memchr(at + 1, 1, n - (size_t)(at + 1 - is_used)))
        sparse->pages[sparse->n_pages++] = (uint32_t)(at - is_used);
    bool is_complete = at == nullptr;
    free(is_used);
    return is_complete;
}

void *sparse_zeroed(struct sparse *sparse, size_t size)
{
    if (sparse->bytes == nullptr) {
        map(sparse, size);
        return sparse->bytes;
    }
    MUST(size == sparse->size);
    /* The first use of a page is a fault, so without a fault the list is still complete. */
    long n_faults = count_faults();
    if (n_faults != sparse->n_faults && !list_pages(sparse)) {
        sparse_destroy(sparse);
        map(sparse, size);
        return sparse->bytes;
    }
    sparse->n_faults = n_faults;
    for (uint32_t i = 0; i < sparse->n_pages; i++)
        memset(sparse->bytes + sparse->pages[i] * page_size(), 0, page_size());
    return sparse->bytes;
}

void sparse_destroy(struct sparse *sparse)
{
    if (sparse->bytes != nullptr)
        (void)munmap(sparse->bytes, sparse->size);
    sparse->bytes = nullptr;
}
