/* Freed memory is overwritten, so that a later use of it shows. */
#include <malloc.h>

#include "tests/whole/system/job.h"
#include "tests/whole/system/wrap.h"

#define SPOILED_BYTES_MAX 2048u

WRAP(void, free, void *memory)
{
    if (memory != NULL)
        memset(memory, 0xa5, least(malloc_usable_size(memory), SPOILED_BYTES_MAX));
    real_free(memory);
}
