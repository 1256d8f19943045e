/* The heap of the simulated programs. */
#include <malloc.h>
#include <sys/mman.h>

#include "services/consensus/store/journal_image.h"
#include "tests/whole/system/job.h"
#include "tests/whole/system/wrap.h"

constexpr unsigned SPOILED_BYTES_MAX = 2048;

int real_madvise(void *memory, size_t size, int advice) __asm__("__real_madvise");

/* Each start reads all of a journal that is nearly empty. Huge pages save most of the page faults.
 */
WRAP(void *, mem_new, size_t n, size_t size)
{
    uint8_t *memory = real_mem_new(n, size);

    if (size == sizeof(struct journal_image))
        (void)real_madvise(memory - (uintptr_t)memory % 4096, size, MADV_HUGEPAGE);
    return memory;
}

/* Freed memory is overwritten, so that a later use of it shows. */
WRAP(void, free, void *memory)
{
    if (memory != nullptr)
        memset(memory, 0xa5, least(malloc_usable_size(memory), SPOILED_BYTES_MAX));
    real_free(memory);
}
